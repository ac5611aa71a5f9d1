import Verification

/// What PostgreSQL is given for a workload.
struct PostgresJob {
    let schema: String
    /// For pgbench; each run of it is one request and one transaction.
    let script: String
    /// A query that is true if the tables fit so many transactions.
    let check: (_ transactions: Int) -> String

    init(_ workload: CompareSettings.Workload, connections: Int) {
        guard workload != .call else {
            (schema, script) = (Self.callSchema, Self.callScript(connections: connections))
            check = {
                """
                SELECT (SELECT count(*) FROM attempts) + (SELECT count(*) FROM callbacks) >= \($0)
                  AND (SELECT count(*) FROM outbox) >= \($0 / BenchCall.steps.count - connections)
                  AND (SELECT count(*) FROM outbox) = (SELECT count(decided) FROM attempts)
                """
            }
            return
        }
        let (isFresh, keys) = (workload == .fresh, CompareSettings.existingKeys)
        let row = """
            'bench-00000000-' || :id, 'login', 'bench-00000000-' || :id, 'verified', \
            'https://bank.example/ivr/bench-00000000-' || :id, now()
            """
        schema = """
            CREATE TABLE outcomes (attempt text COLLATE "C" PRIMARY KEY, flow text, subject text,
              outcome text, target text, decided timestamptz);
            INSERT INTO outcomes SELECT \(row.replacing(":id", with: "id"))
              FROM generate_series(1, \(isFresh ? 0 : keys)) id
            """
        script = """
            \\set n :n + 1
            \\set id \(isFresh ? "1000000000 + :n * \(connections) + :client_id" : "random(1, \(keys))")
            INSERT INTO outcomes VALUES (\(row)) ON CONFLICT DO NOTHING;
            """
        check = { "SELECT count(*) \(isFresh ? ">= \($0)" : "= \(keys)") FROM outcomes" }
    }

    /// Only digits lock their attempt's row, since nothing else can decide it here.
    private static let callSchema = """
        CREATE TABLE attempts (id text COLLATE "C" PRIMARY KEY, flow text, subject text, variables text,
          challenge bytea, target text, opened timestamptz, outcome text, decided timestamptz)
          WITH (fillfactor = 90);
        CREATE TABLE callbacks (attempt text COLLATE "C", key text COLLATE "C", call text, event text,
          received timestamptz, response text, PRIMARY KEY (attempt, key));
        CREATE TABLE outbox (sequence bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, attempt text,
          outcome text, decided timestamptz);
        CREATE FUNCTION record_callback(a text, c text, e text, digits bytea) RETURNS text
        LANGUAGE plpgsql AS $$
        DECLARE
          k text := 'twilio/call/' || c || '/' || e;
          known record;
          decides boolean := false;
          answer text;
        BEGIN
          IF digits IS NULL THEN
            SELECT outcome, target INTO STRICT known FROM attempts WHERE id = a;
          ELSE
            SELECT outcome, target, challenge INTO STRICT known FROM attempts WHERE id = a FOR NO KEY UPDATE;
            decides := known.outcome IS NULL AND known.challenge = digits;
          END IF;
          answer := CASE WHEN decides OR known.outcome IS NOT NULL THEN known.target ELSE 'gather' END;
          INSERT INTO callbacks VALUES (a, k, c, e, now(), answer) ON CONFLICT DO NOTHING;
          IF NOT FOUND THEN
            RETURN (SELECT response FROM callbacks WHERE attempt = a AND key = k);
          END IF;
          IF decides THEN
            UPDATE attempts SET outcome = 'verified', decided = now() WHERE id = a;
            INSERT INTO outbox (attempt, outcome, decided) VALUES (a, 'verified', now());
          END IF;
          RETURN answer;
        END $$
        """

    /// Each connection plays the steps of one verification after another.
    private static func callScript(connections: Int) -> String {
        let (attempt, call) = ("'va_0000000000000000' || :id", "'CA0000000000000000' || :id")
        let digest = "'\\x\(String(repeating: "5a", count: 32))'"
        let variables = BenchCall.variables.map { "\($0.name)=\($0.value)" }.joined(separator: "&")
        let callbacks = BenchCall.steps.enumerated().dropFirst().map { step, kind in
            """
            \\elif :step = \(step)
            SELECT record_callback(\(attempt), \(call), '\(kind.name)', \(kind == .decide ? digest : "NULL"));
            """
        }
        return """
            \\set step :n % \(BenchCall.steps.count)
            \\set id 1000000000000000 + :n / \(BenchCall.steps.count) * \(connections) + :client_id
            \\set n :n + 1
            \\if :step = 0
            INSERT INTO attempts VALUES (\(attempt), 'login', 'customer-' || :id, '\(variables)', \(digest),
              'https://bank.example/ivr/' || \(attempt), now()) ON CONFLICT DO NOTHING;
            \(callbacks.joined(separator: "\n"))
            \\endif
            """
    }
}
