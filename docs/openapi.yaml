openapi: 3.1.0
info:
  title: Verdict
  version: "1"
  summary: Commits the outcome of each phone verification exactly once, in every region.
  description: >-
    Every node serves every route. Times are RFC 3339 in UTC with milliseconds, durations whole
    seconds. With log.requests, a node logs each request with its headers traceparent (the trace ID only) and
    X-Request-Id. Every response has the header Verdict-Node. An error is a problem document (RFC 9457).
    An unparsable request gets malformed-message or too-large, and a slow one gets request-timed-out
    (408). The connection is then closed.
    A placeholder is what a program sends for an unset variable: exactly null, NULL, None or undefined, a whole
    ${…} or {{…}}, or sixteen or more zeros with any dashes. It gets 400 as the attempt ID, call, subject or
    variables.payee of a new open, and as the call ID of any callback. As an Idempotency-Key it counts as absent.
    Parameters in a path may be percent-encoded. Only /console/ has a trailing slash. HEAD works like GET, except on
    platform callbacks. Every route but /.well-known/jwks.json answers with Cache-Control: no-store. A JSON body needs
    no Content-Type.
servers:
  - url: http://127.0.0.1:8101
    description: The first node of a cluster on one machine.
paths:
  /v1/attempts/{attempt}:
    parameters:
      - $ref: "#/components/parameters/attempt"
    get:
      operationId: showAttempt
      summary: Read an attempt
      description: >-
        A terminal attempt is answered from the node's own state. An open one is read linearizably,
        unless the query says consistency=local.
      security: [{ bearer: [read] }]
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
      responses:
        "200":
          description: The attempt's current state.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Attempt" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownAttempt" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: openAttempt
      summary: Open an attempt
      description: >-
        The body and all its members are optional; the flow supplies the defaults. The response shows the
        attempt as it was opened, even if it has been decided since.
        A repeat gets its first response even if a new open would now be refused, for example because its flow or its
        targets are no longer configured. A node without a majority cannot recognise a repeat, so it answers 503 instead
        of refusing an open.
      security: [{ bearer: [open] }, { basic: [open] }]
      parameters:
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
      requestBody:
        required: false
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Open" }
          application/x-www-form-urlencoded:
            schema: { $ref: "#/components/schemas/Form" }
      responses:
        "201":
          description: Opened.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
            Verdict-Warning: { $ref: "#/components/headers/Verdict-Warning" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Opened" }
        "200":
          description: Already opened with the same values. The body is identical.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
            Verdict-Warning: { $ref: "#/components/headers/Verdict-Warning" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Opened" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/ForbiddenOrNotAllowed" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/OpenedDifferently" }
        "410": { $ref: "#/components/responses/Gone" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "429": { $ref: "#/components/responses/SubjectLimited" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "507": { $ref: "#/components/responses/NoRoom" }
    post:
      operationId: openAttemptByPost
      summary: Open an attempt
      description: The same as PUT, for clients that cannot send it.
      security: [{ bearer: [open] }, { basic: [open] }]
      parameters:
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
      requestBody:
        required: false
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Open" }
          application/x-www-form-urlencoded:
            schema: { $ref: "#/components/schemas/Form" }
      responses:
        "201":
          description: Opened.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
            Verdict-Warning: { $ref: "#/components/headers/Verdict-Warning" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Opened" }
        "200":
          description: Already opened with the same values. The body is identical.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
            Verdict-Warning: { $ref: "#/components/headers/Verdict-Warning" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Opened" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/ForbiddenOrNotAllowed" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/OpenedDifferently" }
        "410": { $ref: "#/components/responses/Gone" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "429": { $ref: "#/components/responses/SubjectLimited" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "507": { $ref: "#/components/responses/NoRoom" }
  /v1/attempts/{attempt}/callbacks:
    parameters:
      - $ref: "#/components/parameters/attempt"
    post:
      operationId: callback
      summary: Report a callback as JSON or as a form
      security:
        - bearer: [report]
        - bearer: [decide]
        - bearer: [open]
        - basic: [report]
        - basic: [decide]
        - basic: [open]
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Callback" }
          application/x-www-form-urlencoded:
            schema: { $ref: "#/components/schemas/Form" }
      responses:
        "200":
          description: The decision. A retry under the same idempotency key gets the same body, from any node.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
            Verdict-Disposition: { $ref: "#/components/headers/Verdict-Disposition" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Answer" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownAttempt" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NeedsLevel2" }
        "410": { $ref: "#/components/responses/Gone" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "422": { $ref: "#/components/responses/Mismatched" }
        "429": { $ref: "#/components/responses/Bound" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "507": { $ref: "#/components/responses/NoRoom" }
  /v1/attempts/{attempt}/dials:
    parameters:
      - $ref: "#/components/parameters/attempt"
    post:
      operationId: dial
      summary: Call the attempt's number again
      description: The body is empty, or an empty object. The response does not wait for the carrier.
      security: [{ bearer: [dial] }]
      parameters:
        - name: Idempotency-Key
          in: header
          required: true
          description: 1 to 255 printable ASCII characters, with or without quotes. One key rings at most once.
          schema: { type: string }
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
      responses:
        "201":
          description: The dial is committed.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Dialled" }
        "200":
          description: Already asked for with this key. The body is identical.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Dialled" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/ForbiddenOrNotAllowed" }
        "404": { $ref: "#/components/responses/UnknownAttempt" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/DialConflict" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "429": { $ref: "#/components/responses/DialLimited" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "507": { $ref: "#/components/responses/NoRoom" }
  /v1/attempts/{attempt}/timeline:
    parameters:
      - $ref: "#/components/parameters/attempt"
    get:
      operationId: timeline
      summary: Everything recorded for an attempt, in log order
      description: Read linearizably, unless the query says consistency=local.
      security: [{ bearer: [read] }]
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
      responses:
        "200":
          description: The timeline.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Timeline" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownAttempt" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/attempts/{attempt}/evidence:
    parameters:
      - $ref: "#/components/parameters/attempt"
    get:
      operationId: evidence
      summary: Export the evidence of an outcome
      description: Waits until a majority has signed a checkpoint that covers the outcome.
      security: [{ bearer: [read] }]
      parameters:
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
      responses:
        "200":
          description: The evidence file (c2sp.org/tlog-proof).
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            text/plain:
              schema: { type: string }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownAttempt" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NoEvidence" }
        "410": { $ref: "#/components/responses/ProofForgotten" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/attempts:
    get:
      operationId: findAttempts
      summary: Find attempts, newest first
      description: >-
        Needs exactly one of subject, call, state and disputed. A client that is limited to flows finds only those.
        Disputed attempts come in the order of their decisions, and a page of them can be short although more follow.
      security: [{ bearer: [read] }]
      parameters:
        - { name: subject, in: query, description: At most 256 bytes., schema: { type: string, minLength: 1 } }
        - { name: call, in: query, schema: { type: string, pattern: "^[!-~]{1,256}$" } }
        - { name: state, in: query, schema: { type: string, enum: [open] } }
        - { name: disputed, in: query, description: Must be true., schema: { type: boolean } }
        - name: since
          in: query
          description: Only with disputed. The earliest decision, by default seven days ago.
          schema: { type: string, format: date-time }
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
        - { name: cursor, in: query, description: The next of the previous page., schema: { type: string } }
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
      responses:
        "200":
          description: One page.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/AttemptPage" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NeedsLevel2" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/subjects/{subject}:
    parameters:
      - $ref: "#/components/parameters/subject"
    get:
      operationId: showSubject
      summary: Read a subject's wrong codes in a row, and its locks
      security: [{ bearer: [read] }]
      parameters:
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
      responses:
        "200":
          description: The state. An unknown subject has no failures.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Subject" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NeedsLevel2" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/subjects/{subject}/unlock:
    parameters:
      - $ref: "#/components/parameters/subject"
    post:
      operationId: unlockSubject
      summary: End a subject's locks and reset its counts of wrong codes
      description: >-
        If the client has closed its sending side before the node commits the unlock, nothing is unlocked, and the
        response is 400. An Idempotency-Key that is among the subject's last eight changes nothing, so that a delayed
        unlock cannot end a newer lock. A subject without attempts remembers no keys. Below feature level 11, that header
        is ignored.
      security: [{ bearer: [operate] }, { bearer: [unlock] }]
      parameters:
        - { name: Idempotency-Key, in: header, description: Any text., schema: { type: string } }
      responses:
        "200":
          description: The state after the unlock.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Subject" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NeedsLevel2" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/subjects/{subject}/erase:
    parameters:
      - $ref: "#/components/parameters/subject"
    post:
      operationId: eraseSubject
      summary: Erase a subject's attempts, counts of wrong codes and locks
      description: >-
        It cannot be undone, and is safe to repeat. After a 503, some of the attempts may be erased. An unknown
        subject has 0 attempts to erase.
      security: [{ bearer: [operate] }]
      responses:
        "200":
          description: The erasure is committed.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Erased" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NotErasable" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/attempts/{attempt}/erase:
    parameters:
      - $ref: "#/components/parameters/attempt"
    post:
      operationId: eraseAttempt
      summary: Erase a decided attempt
      description: >-
        Its ID, flow, outcome and time stay, and so do its subject's counts and locks. It cannot be undone, and is
        safe to repeat.
      security: [{ bearer: [operate] }]
      responses:
        "200":
          description: The erasure is committed.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Erased" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownAttempt" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NotErasable" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/callbacks/{provider}:
    parameters:
      - $ref: "#/components/parameters/provider"
      - $ref: "#/components/parameters/urlToken"
    get:
      operationId: inboundCallbackGet
      summary: Receive a voice platform's callback at a fixed URL
      description: >-
        Like the route with an attempt, for the newest open that named the request's call, or else for the
        first attempt that the call reached. Relative URLs lead from here to /v1/{provider}/{attempt}, an alias
        of that route.
      security: []
      responses:
        "200":
          description: >-
            The next step in the platform's format (XML, or JSON for vonage and jambonz). A status
            callback gets the platform's acknowledgement, which may be empty.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
            Verdict-Disposition: { $ref: "#/components/headers/Verdict-Disposition" }
            Verdict-Pending: { $ref: "#/components/headers/Verdict-Pending" }
            Verdict-Variables: { $ref: "#/components/headers/Verdict-Variables" }
            Verdict-Amounts: { $ref: "#/components/headers/Verdict-Amounts" }
          content:
            text/xml:
              schema: { type: string }
            application/voicexml+xml:
              schema: { type: string }
            application/xml:
              schema: { type: string }
            application/json:
              schema: { type: [array, object] }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/MissingCredentials" }
        "403": { $ref: "#/components/responses/BadSignature" }
        "404": { $ref: "#/components/responses/UnknownProviderOrAttempt" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NeedsLevel2" }
        "410": { $ref: "#/components/responses/Gone" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "429": { $ref: "#/components/responses/Bound" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "507": { $ref: "#/components/responses/NoRoom" }
    post:
      operationId: inboundCallbackPost
      summary: Receive a voice platform's callback at a fixed URL
      description: >-
        Like the route with an attempt, for the newest open that named the request's call, or else for the
        first attempt that the call reached. Relative URLs lead from here to /v1/{provider}/{attempt}, an alias
        of that route.
      security: []
      requestBody: { $ref: "#/components/requestBodies/Platform" }
      responses:
        "200":
          description: >-
            The next step in the platform's format (XML, or JSON for vonage and jambonz). A status
            callback gets the platform's acknowledgement, which may be empty.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
            Verdict-Disposition: { $ref: "#/components/headers/Verdict-Disposition" }
            Verdict-Pending: { $ref: "#/components/headers/Verdict-Pending" }
            Verdict-Variables: { $ref: "#/components/headers/Verdict-Variables" }
            Verdict-Amounts: { $ref: "#/components/headers/Verdict-Amounts" }
          content:
            text/xml:
              schema: { type: string }
            application/voicexml+xml:
              schema: { type: string }
            application/xml:
              schema: { type: string }
            application/json:
              schema: { type: [array, object] }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/MissingCredentials" }
        "403": { $ref: "#/components/responses/BadSignature" }
        "404": { $ref: "#/components/responses/UnknownProviderOrAttempt" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NeedsLevel2" }
        "410": { $ref: "#/components/responses/Gone" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "429": { $ref: "#/components/responses/Bound" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "507": { $ref: "#/components/responses/NoRoom" }
  /v1/callbacks/{provider}/{attempt}:
    parameters:
      - $ref: "#/components/parameters/provider"
      - $ref: "#/components/parameters/urlToken"
      - $ref: "#/components/parameters/attempt"
    get:
      operationId: platformCallbackGet
      summary: Receive a voice platform's callback
      description: >-
        Authenticated by the platform's own scheme, not by a bearer token. A key that is reused with
        different content gets the first response, but other digits at the same step are a new entry.
      security: []
      responses:
        "200":
          description: >-
            The next step in the platform's format (XML, or JSON for vonage and jambonz). A status
            callback gets the platform's acknowledgement, which may be empty.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
            Verdict-Disposition: { $ref: "#/components/headers/Verdict-Disposition" }
            Verdict-Pending: { $ref: "#/components/headers/Verdict-Pending" }
            Verdict-Variables: { $ref: "#/components/headers/Verdict-Variables" }
            Verdict-Amounts: { $ref: "#/components/headers/Verdict-Amounts" }
          content:
            text/xml:
              schema: { type: string }
            application/voicexml+xml:
              schema: { type: string }
            application/xml:
              schema: { type: string }
            application/json:
              schema: { type: [array, object] }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/MissingCredentials" }
        "403": { $ref: "#/components/responses/BadSignature" }
        "404": { $ref: "#/components/responses/UnknownProviderOrAttempt" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "410": { $ref: "#/components/responses/Gone" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "429": { $ref: "#/components/responses/Bound" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "507": { $ref: "#/components/responses/NoRoom" }
    post:
      operationId: platformCallbackPost
      summary: Receive a voice platform's callback
      description: >-
        Authenticated by the platform's own scheme, not by a bearer token. A key that is reused with
        different content gets the first response, but other digits at the same step are a new entry.
      security: []
      requestBody: { $ref: "#/components/requestBodies/Platform" }
      responses:
        "200":
          description: >-
            The next step in the platform's format (XML, or JSON for vonage and jambonz). A status
            callback gets the platform's acknowledgement, which may be empty.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
            Verdict-Disposition: { $ref: "#/components/headers/Verdict-Disposition" }
            Verdict-Pending: { $ref: "#/components/headers/Verdict-Pending" }
            Verdict-Variables: { $ref: "#/components/headers/Verdict-Variables" }
            Verdict-Amounts: { $ref: "#/components/headers/Verdict-Amounts" }
          content:
            text/xml:
              schema: { type: string }
            application/voicexml+xml:
              schema: { type: string }
            application/xml:
              schema: { type: string }
            application/json:
              schema: { type: [array, object] }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/MissingCredentials" }
        "403": { $ref: "#/components/responses/BadSignature" }
        "404": { $ref: "#/components/responses/UnknownProviderOrAttempt" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "410": { $ref: "#/components/responses/Gone" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "429": { $ref: "#/components/responses/Bound" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "507": { $ref: "#/components/responses/NoRoom" }
  /v1/feed:
    get:
      operationId: feed
      summary: Read or follow the feed of outcomes
      description: >-
        after excludes since, and before needs order=desc, which excludes after, wait and streams.
        Other parameters get 400. An empty cause, region, carrier or country selects the items that have none.
        In a stream, Last-Event-ID overrides after and since, and limit and wait have no effect. An idle stream gets a
        comment every 5 seconds. If it is filtered, or its client is limited to flows, an id without data follows the
        comment once the log has reached since. A stream ends when its token is removed or expires, or its client reads
        nothing for 60 seconds. It also ends when its node stops serving, or has had no majority for four election
        timeouts. Such a node answers a new stream with 200, and ends it at once.
        A node without a majority answers 503 if its log has not reached since or until. A node that knows that it is
        cut off also answers 503 instead of waiting, and instead of an empty last page.
      security: [{ bearer: [read] }]
      parameters:
        - { name: after, in: query, description: Exclusive., schema: { type: integer, minimum: 0 } }
        - { name: before, in: query, description: Exclusive., schema: { type: integer, minimum: 0 } }
        - { name: since, in: query, description: Inclusive., schema: { $ref: "#/components/schemas/Time" } }
        - $ref: "#/components/parameters/feedUntil"
        - $ref: "#/components/parameters/feedHour"
        - $ref: "#/components/parameters/feedDay"
        - { name: flow, in: query, description: Only this flow., schema: { type: string } }
        - { name: state, in: query, schema: { type: string, examples: [verified] } }
        - { name: cause, in: query, schema: { type: string, examples: [wrong_code] } }
        - { name: region, in: query, schema: { type: string, examples: [eu-west] } }
        - { name: carrier, in: query, schema: { type: string } }
        - { name: country, in: query, description: A calling code., schema: { type: string, examples: ["+33"] } }
        - { name: origin, in: query, description: Any other origin than the feed's gets 400., schema: { type: string } }
        - { name: order, in: query, schema: { type: string, enum: [asc, desc], default: asc } }
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
        - { name: Last-Event-ID, in: header, description: Resumes a stream., schema: { type: integer, minimum: 0 } }
      responses:
        "200":
          description: A page, or one server-sent event per item if Accept asks for that.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
            Verdict-Feed-Origin: { description: The feed's origin., schema: { type: string } }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/FeedPage" }
            text/event-stream:
              schema: { type: string, description: Each event's data is an item with the added member origin. }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409":
          description: The problem upgrade-not-finished.
          content:
            application/problem+json:
              schema: { $ref: "#/components/schemas/Problem" }
        "410":
          description: The problem cursor-forgotten, with the member oldest.
          content:
            application/problem+json:
              schema: { $ref: "#/components/schemas/Problem" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/summary:
    get:
      operationId: summary
      summary: Count the outcomes of a period
      description: Other parameters, since after until, and more than 10,000 groups get 400.
      security: [{ bearer: [read] }]
      parameters:
        - name: since
          in: query
          description: Inclusive; 24 hours before the period's end if absent.
          schema: { $ref: "#/components/schemas/Time" }
        - name: until
          in: query
          description: Exclusive; now if absent.
          schema: { $ref: "#/components/schemas/Time" }
        - name: by
          in: query
          description: >-
            Any of flow, state, cause, region, carrier, country, hour and day, separated by commas.
            Without it, all outcomes form one group.
          schema: { type: string, examples: ["flow,cause"] }
        - { name: flow, in: query, description: Only this flow., schema: { type: string } }
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
      responses:
        "200":
          description: The groups that have outcomes.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Summary" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409":
          description: The problem upgrade-not-finished.
          content:
            application/problem+json:
              schema: { $ref: "#/components/schemas/Problem" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/alerts:
    get:
      operationId: alerts
      summary: Read or follow fraud reports and locks
      description: >-
        after excludes since, and before needs order=desc, which excludes after, wait and streams.
        Other parameters get 400. Alerts have their own sequence and the feed's origin.
      security: [{ bearer: [read] }]
      parameters:
        - { name: after, in: query, description: Exclusive., schema: { type: integer, minimum: 0 } }
        - { name: before, in: query, description: Exclusive., schema: { type: integer, minimum: 0 } }
        - { name: since, in: query, description: Inclusive., schema: { $ref: "#/components/schemas/Time" } }
        - $ref: "#/components/parameters/feedUntil"
        - $ref: "#/components/parameters/feedHour"
        - $ref: "#/components/parameters/feedDay"
        - { name: flow, in: query, description: Only this flow., schema: { type: string } }
        - { name: origin, in: query, description: Any other origin than the feed's gets 400., schema: { type: string } }
        - { name: order, in: query, schema: { type: string, enum: [asc, desc], default: asc } }
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
        - { name: Last-Event-ID, in: header, description: Resumes a stream., schema: { type: integer, minimum: 0 } }
      responses:
        "200":
          description: A page, or one server-sent event per item if Accept asks for that.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
            Verdict-Feed-Origin: { description: The feed's origin., schema: { type: string } }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/AlertPage" }
            text/event-stream:
              schema: { type: string, description: Each event's data is an item with the added member origin. }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409":
          description: The problem upgrade-not-finished.
          content:
            application/problem+json:
              schema: { $ref: "#/components/schemas/Problem" }
        "410":
          description: The problem cursor-forgotten, with the member oldest.
          content:
            application/problem+json:
              schema: { $ref: "#/components/schemas/Problem" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/disputes:
    get:
      operationId: disputes
      summary: Read or follow the late callbacks that contradict an outcome
      description: >-
        after excludes since, and before needs order=desc, which excludes after, wait and streams.
        Other parameters get 400. Disputes have their own sequence and the feed's origin. The stream has one item for
        each attempt and claimed outcome, and begins with feature level 11.
      security: [{ bearer: [read] }]
      parameters:
        - { name: after, in: query, description: Exclusive., schema: { type: integer, minimum: 0 } }
        - { name: before, in: query, description: Exclusive., schema: { type: integer, minimum: 0 } }
        - { name: since, in: query, description: Inclusive., schema: { $ref: "#/components/schemas/Time" } }
        - $ref: "#/components/parameters/feedUntil"
        - $ref: "#/components/parameters/feedHour"
        - $ref: "#/components/parameters/feedDay"
        - { name: flow, in: query, description: Only this flow., schema: { type: string } }
        - { name: origin, in: query, description: Any other origin than the feed's gets 400., schema: { type: string } }
        - { name: order, in: query, schema: { type: string, enum: [asc, desc], default: asc } }
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
        - { name: Last-Event-ID, in: header, description: Resumes a stream., schema: { type: integer, minimum: 0 } }
      responses:
        "200":
          description: A page, or one server-sent event per item if Accept asks for that.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
            Verdict-Feed-Origin: { description: The feed's origin., schema: { type: string } }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/DisputePage" }
            text/event-stream:
              schema: { type: string, description: Each event's data is an item with the added member origin. }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409":
          description: The problem upgrade-not-finished.
          content:
            application/problem+json:
              schema: { $ref: "#/components/schemas/Problem" }
        "410":
          description: The problem cursor-forgotten, with the member oldest.
          content:
            application/problem+json:
              schema: { $ref: "#/components/schemas/Problem" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/checkpoint:
    get:
      operationId: checkpoint
      summary: A signed checkpoint of the feed
      description: Covers all outcomes so far. Without a majority, the node returns its newest one, if any.
      security: [{ bearer: [read] }]
      parameters:
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
      responses:
        "200":
          description: A signed note (c2sp.org/tlog-checkpoint).
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            text/plain:
              schema: { type: string }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NoEvidence" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/checkpoint/keys:
    get:
      operationId: checkpointKeys
      summary: The public keys of checkpoints
      description: Refused until every voter has published its keys.
      security: []
      responses:
        "200":
          description: One verifier key a line (c2sp.org/signed-note), the cluster's first.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            text/plain:
              schema: { type: string }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NoEvidence" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/checkpoint/consistency:
    get:
      operationId: consistency
      summary: Prove that one checkpoint extends another
      description: The proof is empty if from is 0 or equal to to.
      security: [{ bearer: [read] }]
      parameters:
        - name: from
          in: query
          required: true
          description: The older tree's size.
          schema: { type: integer, minimum: 0 }
        - name: to
          in: query
          required: true
          description: The newer tree's size, at least from and at most the feed's length.
          schema: { type: integer, minimum: 0 }
        - $ref: "#/components/parameters/holdMs"
        - $ref: "#/components/parameters/prefer"
      responses:
        "200":
          description: A consistency proof (RFC 6962).
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema:
                type: object
                required: [proof]
                properties:
                  proof: { type: array, items: { type: string, contentEncoding: base64 } }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NoEvidence" }
        "410": { $ref: "#/components/responses/ProofForgotten" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/carriers:
    get:
      operationId: listCarriers
      summary: This node's carriers and their recent results; possibly stale without a quorum
      description: >-
        A placed call that ended as no_callback appears twice. Its second result is unknown.
      security: [{ bearer: [read] }]
      responses:
        "200":
          description: The carriers, in order of preference.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Carriers" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/cluster:
    get:
      operationId: cluster
      summary: The cluster as this node sees it
      security: [{ bearer: [read] }]
      responses:
        "200":
          description: Nodes, roles, terms and indexes.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Cluster" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
  /v1/cluster/leader:
    post:
      operationId: handOver
      summary: Transfer leadership
      description: >-
        Send it to the leader, or to any node with forward.
      security: [{ bearer: [operate] }]
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Transfer" }
      responses:
        "200":
          description: The target node leads.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/HandedOver" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NotLeader" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/cluster/members:
    get:
      operationId: listMembers
      summary: This node's view of the membership; needs no quorum
      security: [{ bearer: [read] }]
      responses:
        "200": { $ref: "#/components/responses/Members" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
    post:
      operationId: addMember
      summary: Add a node that runs with --join as a learner
      security: [{ bearer: [operate] }]
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/NewMember" }
      responses:
        "200": { $ref: "#/components/responses/Members" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/MemberRefused" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/cluster/members/{node}:
    delete:
      operationId: removeMember
      summary: Remove a member; a running node drains first, and exits afterwards
      description: >-
        A leader that is asked to remove itself transfers leadership, and answers not-leader.
      security: [{ bearer: [operate] }]
      parameters: [{ $ref: "#/components/parameters/member" }]
      responses:
        "200": { $ref: "#/components/responses/Members" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownMember" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/MemberRefused" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/cluster/members/{node}/promote:
    post:
      operationId: promoteMember
      summary: Make a learner that has caught up a voter
      description: >-
        The leader waits at most 2 s for the learner to catch up.
      security: [{ bearer: [operate] }]
      parameters: [{ $ref: "#/components/parameters/member" }]
      responses:
        "200": { $ref: "#/components/responses/Members" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownMember" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/MemberRefused" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/cluster/members/{node}/address:
    post:
      operationId: setMemberAddress
      summary: Change a member's addresses
      security: [{ bearer: [operate] }]
      parameters: [{ $ref: "#/components/parameters/member" }]
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/MemberAddresses" }
      responses:
        "200": { $ref: "#/components/responses/Members" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownMember" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/MemberRefused" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/cluster/readmit:
    post:
      operationId: readmit
      summary: Readmit a node with its current data directory
      description: >-
        Send it to another node that refuses the excluded node's connections.
      security: [{ bearer: [operate] }]
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/HandOver" }
      responses:
        "200":
          description: The readmission is committed.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Readmission" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/WrongNode" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/webhooks:
    get:
      operationId: listWebhooks
      summary: The committed progress of this node's webhooks; possibly stale without a quorum
      security: [{ bearer: [read] }]
      responses:
        "200":
          description: The webhooks, by name.
          content:
            application/json:
              schema:
                type: object
                required: [webhooks]
                properties:
                  webhooks: { type: array, items: { $ref: "#/components/schemas/Webhook" } }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/WebhooksNeedUpgrade" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/webhooks/{name}/replay:
    post:
      operationId: replayWebhook
      summary: Requeue the dead letters, or rewind
      description: >-
        While requests of live calls arrive, all replays together pass over at most 670,000 items a second.
      security: [{ bearer: [operate] }]
      parameters: [{ $ref: "#/components/parameters/webhook" }]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                from: { type: [integer, "null"], minimum: 0, description: Send everything again from this sequence. }
      responses:
        "200": { $ref: "#/components/responses/WebhookChanged" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownWebhook" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/WebhooksNeedUpgrade" }
        "410": { $ref: "#/components/responses/ReplayForgotten" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/webhooks/{name}/pause:
    post:
      operationId: pauseWebhook
      summary: Stop sending
      security: [{ bearer: [operate] }]
      parameters: [{ $ref: "#/components/parameters/webhook" }]
      responses:
        "200": { $ref: "#/components/responses/WebhookChanged" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownWebhook" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/WebhooksNeedUpgrade" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/webhooks/{name}/resume:
    post:
      operationId: resumeWebhook
      summary: Continue sending, and make all retries due
      security: [{ bearer: [operate] }]
      parameters: [{ $ref: "#/components/parameters/webhook" }]
      responses:
        "200": { $ref: "#/components/responses/WebhookChanged" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownWebhook" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/WebhooksNeedUpgrade" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/webhooks/{name}/discard:
    post:
      operationId: discardDeadLetters
      summary: Drop the dead letters
      security: [{ bearer: [operate] }]
      parameters: [{ $ref: "#/components/parameters/webhook" }]
      responses:
        "200": { $ref: "#/components/responses/WebhookChanged" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownWebhook" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/WebhooksNeedUpgrade" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/cluster/rebuild:
    post:
      operationId: rebuild
      summary: Rebuild this node's state
      security: [{ bearer: [operate] }]
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/HandOver" }
      responses:
        "200":
          description: The rebuild has started.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Rebuild" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/WrongNode" }
        "413": { $ref: "#/components/responses/TooLarge" }
        "415": { $ref: "#/components/responses/UnsupportedType" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/cluster/upgrade:
    post:
      operationId: finishUpgrade
      summary: Activate the newest feature level; there is no rollback afterwards
      description: >-
        Send it to any upgraded node.
      security: [{ bearer: [operate] }]
      responses:
        "200":
          description: The level is active at this node.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Upgrade" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/UpgradeRefused" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/cluster/bootstrap:
    post:
      operationId: bootstrap
      summary: Found a new cluster, after the first start of its nodes
      description: >-
        The node acts at once or not at all. It responds 503 unless every founder responds and has an empty log.
      security: [{ bearer: [operate] }]
      responses:
        "200":
          description: This node has founded the cluster, which is ready once it has elected a leader.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema:
                type: object
                required: [node]
                properties:
                  node: { type: integer }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409":
          description: The problem not-waiting; the cluster is founded already, and nothing was changed.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/problem+json:
              schema: { $ref: "#/components/schemas/Problem" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/cluster/clock:
    post:
      operationId: confirmClock
      summary: Confirm that the nodes' clocks are right, so that dates and retention follow them
      security: [{ bearer: [operate] }]
      parameters:
        - name: now
          in: query
          required: true
          description: The time on the client's clock. It must be within a minute of the cluster's.
          schema: { type: string, format: date-time }
        - name: Verdict-Keep-Newest
          in: header
          description: With `true`, a date that would delete even the newest details from before a leap gets 400.
          schema: { type: string }
      responses:
        "200":
          description: The confirmation is committed.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema:
                type: object
                required: [confirmed]
                properties:
                  confirmed: { $ref: "#/components/schemas/Time" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "409": { $ref: "#/components/responses/NeedsLevel2" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /.well-known/jwks.json:
    get:
      operationId: proofKeys
      summary: The public keys of proofs
      security: []
      responses:
        "200":
          description: A JWK Set; empty if the node has no signing_keys.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/KeySet" }
        "405": { $ref: "#/components/responses/WrongMethod" }
  /v1/backups:
    post:
      operationId: beginBackup
      summary: Start a backup of this node
      description: >-
        A node runs at most two backups at once. A third gets 503 overloaded.
      security: [{ bearer: [operate] }]
      parameters:
        - name: log
          in: query
          description: With `partial`, a log that has a gap is copied from after the gap.
          schema: { type: string, enum: [whole, partial], default: whole }
      responses:
        "201":
          description: The backup is being prepared or is ready.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Backup" }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/backups/{backup}:
    parameters:
      - $ref: "#/components/parameters/backup"
    get:
      operationId: showBackup
      summary: Read a backup's state and contents
      security: [{ bearer: [operate] }]
      responses:
        "200":
          description: The backup's state, and its files once it is ready.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Backup" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownBackup" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "503": { $ref: "#/components/responses/Unavailable" }
    delete:
      operationId: endBackup
      summary: Release a backup
      security: [{ bearer: [operate] }]
      responses:
        "204":
          description: Released.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownBackup" }
        "405": { $ref: "#/components/responses/WrongMethod" }
  /v1/backups/{backup}/files/{file}:
    parameters:
      - $ref: "#/components/parameters/backup"
      - $ref: "#/components/parameters/file"
    get:
      operationId: backupFile
      summary: Download a chunk of a backup's file
      security: [{ bearer: [operate] }]
      parameters:
        - name: offset
          in: query
          schema: { type: integer, minimum: 0, default: 0 }
      responses:
        "200":
          description: Between 1 byte and 256 KiB of the file.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/octet-stream:
              schema: { type: string, format: binary }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownBackup" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /v1/backups/{backup}/log:
    parameters:
      - $ref: "#/components/parameters/backup"
    get:
      operationId: backupLog
      summary: Download entries of a backup's log
      security: [{ bearer: [operate] }]
      parameters:
        - name: from
          in: query
          required: true
          schema: { type: integer, minimum: 1 }
      responses:
        "200":
          description: One or more records in the log's format.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            application/octet-stream:
              schema: { type: string, format: binary }
        "400": { $ref: "#/components/responses/Invalid" }
        "401": { $ref: "#/components/responses/Unauthenticated" }
        "403": { $ref: "#/components/responses/Forbidden" }
        "404": { $ref: "#/components/responses/UnknownBackup" }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /livez:
    get:
      operationId: livez
      summary: Whether the process is alive
      security: []
      responses:
        "200":
          description: Alive.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            text/plain:
              schema: { type: string }
        "405": { $ref: "#/components/responses/WrongMethod" }
  /readyz:
    get:
      operationId: readyz
      summary: Whether the node can commit and has caught up
      description: >-
        A restarted node is not ready before the leader has told it how far behind it is. A repairing node is not ready,
        because it does not vote yet, so stopping another node could cost the majority. Below feature level 10, this
        route, /routez, opens and JSON callbacks get 503.
      security: []
      responses:
        "200":
          description: >-
            The node can commit, and is at most about 3 seconds behind its leader. The text reports a full disk and
            queued callbacks. It says "cannot reach a checker" if another node does reach that checker.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            text/plain:
              schema: { type: string }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "507": { $ref: "#/components/responses/NoRoom" }
  /routez:
    get:
      operationId: routez
      summary: Whether a load balancer should send requests to this node
      description: >-
        A node that has a leader but is behind it returns 503 undecided-in-time. A node that hears no leader does not
        count as behind.
      security: []
      responses:
        "200":
          description: The node can answer repeats and queue status callbacks, with or without a majority.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            text/plain:
              schema: { type: string }
        "405": { $ref: "#/components/responses/WrongMethod" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /metrics:
    get:
      operationId: metrics
      summary: Metrics in the Prometheus text format
      security: []
      responses:
        "200":
          description: The metrics.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            text/plain:
              schema: { type: string }
        "405": { $ref: "#/components/responses/WrongMethod" }
  /console/:
    get:
      operationId: console
      summary: The console's page; / and /console redirect here
      security: []
      responses:
        "200":
          description: Sent with a Content-Security-Policy that allows only this origin.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            text/html:
              schema: { type: string }
        "405": { $ref: "#/components/responses/WrongMethod" }
  /console/{file}:
    get:
      operationId: consoleFile
      summary: A file of the console
      security: []
      parameters:
        - { name: file, in: path, required: true, schema: { type: string } }
      responses:
        "200":
          description: Sent with a Content-Security-Policy that allows only this origin.
          headers:
            Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
          content:
            text/html:
              schema: { type: string }
            text/css:
              schema: { type: string }
            text/javascript:
              schema: { type: string }
            image/svg+xml:
              schema: { type: string }
        "404":
          description: There is no such file.
          content:
            application/problem+json:
              schema: { $ref: "#/components/schemas/Problem" }
        "405": { $ref: "#/components/responses/WrongMethod" }
# Requests that Verdict sends to your services, signed in the Standard Webhooks format.
webhooks:
  outcome:
    post:
      operationId: receiveOutcome
      summary: An attempt was decided
      description: >-
        Sent to each endpoint of the stream outcomes, at least once and in any order. Ignore a webhook-id that
        you have already processed.
      parameters:
        - $ref: "#/components/parameters/webhookId"
        - $ref: "#/components/parameters/webhookTimestamp"
        - $ref: "#/components/parameters/webhookSignature"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/OutcomeEvent" }
      responses:
        "2XX": { $ref: "#/components/responses/Delivered" }
        "410": { $ref: "#/components/responses/PauseDelivery" }
        default: { $ref: "#/components/responses/RetryDelivery" }
  alert:
    post:
      operationId: receiveAlert
      summary: A caller reported fraud, or a subject was locked
      description: >-
        Sent to each endpoint of the stream alerts, at least once and in any order. Ignore a webhook-id that you
        have already processed.
      parameters:
        - $ref: "#/components/parameters/webhookId"
        - $ref: "#/components/parameters/webhookTimestamp"
        - $ref: "#/components/parameters/webhookSignature"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/AlertEvent" }
      responses:
        "2XX": { $ref: "#/components/responses/Delivered" }
        "410": { $ref: "#/components/responses/PauseDelivery" }
        default: { $ref: "#/components/responses/RetryDelivery" }
  dispute:
    post:
      operationId: receiveDispute
      summary: A late callback has claimed another outcome
      description: >-
        Sent to each endpoint of the stream disputes, at least once and in any order. Ignore a webhook-id that you
        have already processed.
      parameters:
        - $ref: "#/components/parameters/webhookId"
        - $ref: "#/components/parameters/webhookTimestamp"
        - $ref: "#/components/parameters/webhookSignature"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/DisputeEvent" }
      responses:
        "2XX": { $ref: "#/components/responses/Delivered" }
        "410": { $ref: "#/components/responses/PauseDelivery" }
        default: { $ref: "#/components/responses/RetryDelivery" }
  check:
    post:
      operationId: checkDigits
      summary: Judge a caller's digits
      description: >-
        Sent to the flow's checker. Verify the signature first, and give a repeated webhook-id the same answer.
        Never log the body.
      parameters:
        - $ref: "#/components/parameters/webhookId"
        - $ref: "#/components/parameters/webhookTimestamp"
        - $ref: "#/components/parameters/webhookSignature"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/CheckRequest" }
      responses:
        "200":
          description: Whether the digits are right. Any other body fails the check.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/CheckAnswer" }
        default:
          description: The check fails. It never verifies the attempt, and uses no try.
components:
  securitySchemes:
    bearer:
      type: http
      scheme: bearer
      description: >-
        A token with the scope that the route names: open, report, decide, dial, read, unlock or operate.
        The events outcome
        and cancel need decide, and the others need report. With open, a client may cancel the attempts that it opened.
        An open with the member dial also needs the scope dial. The ingest token has open, report, decide and dial.
    basic:
      type: http
      scheme: basic
      description: >-
        The password is a token as for bearer, with the same scopes. The user name is ignored. Basic credentials are
        neither accepted nor offered if the request has an Origin header.
  parameters:
    attempt:
      name: attempt
      in: path
      required: true
      description: >-
        Not "." or "..". A new open refuses a placeholder, such as undefined. It also refuses an ID in which all that
        follows the first hyphen, underscore or colon is null, NULL, None, undefined or a UUID of zeros.
      schema: { type: string, pattern: "^[A-Za-z0-9._:-]{1,128}$" }
    subject:
      name: subject
      in: path
      required: true
      description: 1 to 256 bytes of UTF-8, percent-encoded.
      schema: { type: string, minLength: 1 }
    member:
      name: node
      in: path
      required: true
      schema: { type: integer, minimum: 1, maximum: 65535 }
    provider:
      name: provider
      in: path
      required: true
      description: The name of a configured voice platform.
      schema: { type: string, enum: [twilio, signalwire, telnyx, vonage, plivo, jambonz, bandwidth, vxml, asterisk] }
    urlToken:
      name: t
      in: query
      description: >-
        The open's url_token, or the MAC in a URL that Verdict handed out. Required for telnyx, vonage, jambonz
        and bandwidth, except in a first request to the fixed URL. Always required for vxml, which may send it
        as a form field.
      schema: { type: string }
    feedUntil:
      name: until
      in: query
      description: Exclusive. Not with wait or a stream.
      schema: { $ref: "#/components/schemas/Time" }
    feedHour:
      name: hour
      in: query
      description: Only the hour that contains this time. Not with wait or a stream.
      schema: { $ref: "#/components/schemas/Time" }
    feedDay:
      name: day
      in: query
      description: Only this day, in UTC. Not with wait or a stream.
      schema: { type: string, format: date }
    holdMs:
      name: hold_ms
      in: query
      description: >-
        Limits all waits of the request together. It cannot extend timers.request_hold_ms or wait. An empty value counts
        as absent. A read with wait returns its current result at the limit, unless its node is cut off.
      schema: { type: integer, minimum: 0 }
    prefer:
      name: Prefer
      in: header
      description: wait=SECONDS (RFC 7240) acts like hold_ms; the shorter one applies. Other preferences are ignored.
      schema: { type: string, examples: [wait=2] }
    backup:
      name: backup
      in: path
      required: true
      schema: { type: string, pattern: "^[0-9a-f]{16}$" }
    file:
      name: file
      in: path
      required: true
      description: A name from the backup's files.
      schema: { type: string }
    consistency:
      name: consistency
      in: query
      schema: { type: string, enum: [linearizable, local], default: linearizable }
    wait:
      name: wait
      in: query
      description: Seconds to hold the request while there is no outcome to report.
      schema: { type: integer, minimum: 0, maximum: 60, default: 0 }
    webhook:
      name: name
      in: path
      required: true
      schema: { type: string, pattern: "^[A-Za-z0-9._:-]{1,64}$" }
    idempotencyKey:
      name: Idempotency-Key
      in: header
      description: 1 to 255 printable ASCII characters, with or without quotes.
      schema: { type: string }
    webhookId:
      name: webhook-id
      in: header
      required: true
      description: Stays the same when the request is repeated.
      schema: { type: string }
    webhookTimestamp:
      name: webhook-timestamp
      in: header
      required: true
      description: When the request was sent, in seconds since 1970.
      schema: { type: string, pattern: "^[0-9]+$" }
    webhookSignature:
      name: webhook-signature
      in: header
      required: true
      description: One signature for each secret, separated by spaces. Verify it with a Standard Webhooks library.
      schema: { type: string }
  requestBodies:
    Platform:
      description: >-
        The platform's own fields; unknown ones are ignored. JSON for vonage, jambonz and bandwidth. For vxml, digits
        may be in the query instead, and get 400 if the two differ.
      content:
        application/x-www-form-urlencoded:
          schema: { type: object }
        application/json:
          schema: { type: object }
  headers:
    Verdict-Node:
      description: The number of the node that answers.
      schema: { type: integer }
    Verdict-Disposition:
      description: The classification of this delivery. Absent for a poll, which is a read.
      schema: { type: string, enum: [accepted, repeated, mismatched, late, contradicted, stale] }
    Verdict-Pending:
      description: >-
        Marks a 2xx that is not a decision. `hold`: the call waits and repeats its request.
        `intake`: the status callback is queued durably on this node and is committed later.
      schema: { type: string, enum: [hold, intake] }
    Verdict-Warning:
      description: >-
        A likely mistake in an open; there is one header for each. One is a dial without a challenge, in a code flow
        without a checker, by a client that lacks decide. Another is a target with a verdict_proof under a
        percent-encoded name. They are not in warnings, because the body of an open that an earlier release has answered
        must not change.
      schema: { type: string }
    Verdict-Variables:
      description: >-
        Only for `asterisk`, where it marks each document of an attempt that has variables. `verdict agi` then refuses
        a number that its voice cannot say, so a proxy must pass this header on.
      schema: { type: string, const: "true" }
    Verdict-Amounts:
      description: >-
        Comes with Verdict-Variables. It lists the numbers of the attempt's amounts, such as `1250; 50`, or is `none`.
        Without it, `verdict agi` tests every number.
      schema: { type: string }
    Allow:
      description: The route's methods.
      schema: { type: string }
    WWW-Authenticate:
      description: >-
        The scheme, and what was wrong with the token. A 401 of an operation that takes basic has a second such header,
        Basic realm="verdict".
      schema: { type: string }
    Retry-After:
      description: Seconds to wait before retrying.
      schema: { type: integer }
  responses:
    Invalid:
      description: >-
        The problem invalid-request; field names what is wrong.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    Unauthenticated:
      description: >-
        The problem unauthenticated: no token, or one that is unknown or has expired.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
        WWW-Authenticate: { $ref: "#/components/headers/WWW-Authenticate" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    Forbidden:
      description: >-
        The problem forbidden: the token lacks the scope, or its client may not use the attempt's flow.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
        WWW-Authenticate: { $ref: "#/components/headers/WWW-Authenticate" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    ForbiddenOrNotAllowed:
      description: >-
        The problem forbidden (the token lacks a scope, or its client may not use the flow) or
        destination-not-allowed (the node's dialing settings do not allow the number).
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
        WWW-Authenticate: { $ref: "#/components/headers/WWW-Authenticate" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    NotErasable:
      description: The problem attempt-open (only decided attempts can be erased) or upgrade-not-finished.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    DialConflict:
      description: >-
        The problem dial-conflict (the attempt is decided, was opened without dial or takes no further entry from
        a call, or a dial is pending or has a live call).
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    DialLimited:
      description: The problem dial-limit (with limit and Retry-After), subject-locked or too-many-calls.
      headers:
        Retry-After: { $ref: "#/components/headers/Retry-After" }
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    MissingCredentials:
      description: The problem unauthenticated, with a challenge (Basic for bandwidth, Bearer for vonage).
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
        WWW-Authenticate: { $ref: "#/components/headers/WWW-Authenticate" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    BadSignature:
      description: >-
        The problem bad-signature. Its detail is missing_header, malformed, signature_mismatch, body_hash_mismatch,
        body_not_covered, unsupported_algorithm, unknown_key, account_not_allowed, issuer_mismatch,
        timestamp_out_of_tolerance, missing_url_token or url_token_mismatch. Or the problem forbidden: the secret may
        not use the attempt's flow, or another platform or account has placed the call.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    UnknownAttempt:
      description: >-
        The problem unknown-attempt.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    UnknownProviderOrAttempt:
      description: >-
        The problem unknown-provider or unknown-attempt.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    WrongMethod:
      description: >-
        The problem wrong-method.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
        Allow: { $ref: "#/components/headers/Allow" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    OpenedDifferently:
      description: >-
        The problem opened-differently (differs names the fields, or only client if another client opened
        the attempt) or call-in-use (an open attempt of another client and flow has named the call).
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    Gone:
      description: >-
        The problem details-removed (the attempt is erased or past its retention period) or too-old (the ID's
        timestamp is older than state.forget_after_days).
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    NoEvidence:
      description: >-
        The problem not-decided (the attempt is open), no-evidence (keys are missing, or the attempt
        was opened at level 1) or upgrade-not-finished.
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    ProofForgotten:
      description: The problem cursor-forgotten; the outcomes that the proof needs were deleted.
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    NotLeader:
      description: >-
        The problem not-leader; leader names the known leader.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    UnknownBackup:
      description: The problem unknown-backup; it was released, was not started here, or has no such chunk.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    UnknownWebhook:
      description: The problem unknown-webhook.
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    WebhooksNeedUpgrade:
      description: The problem upgrade-not-finished; the cluster's data is older than the webhook's stream.
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    ReplayForgotten:
      description: The problem cursor-forgotten; oldest is the first sequence that remains.
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    WebhookChanged:
      description: The action is committed.
      content:
        application/json:
          schema: { $ref: "#/components/schemas/Webhook" }
    Members:
      description: The membership; after a change, that change is committed.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/json:
          schema: { $ref: "#/components/schemas/Members" }
    UnknownMember:
      description: The problem unknown-member.
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    MemberRefused:
      description: >-
        The problem not-leader, change-pending, member-unreachable, not-caught-up, upgrade-not-finished or
        member-refused; detail has the reason.
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    WrongNode:
      description: >-
        The problem not-waiting (this node does not refuse the target), other-node (send the request
        to the target itself) or state-needed (too few other nodes serve).
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    UpgradeRefused:
      description: The problem upgrade-refused; detail names the nodes that are older or unreachable.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    TooLarge:
      description: >-
        The problem too-large.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    UnsupportedType:
      description: >-
        The problem unsupported-type, for the body's Content-Encoding, or a Content-Type that is missing, repeated or
        wrong.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    Mismatched:
      description: >-
        The problem mismatched; differs names the fields. The state is unchanged. After three other entries under one
        key, every entry under it gets the same problem, even the true retry. With a checker, other digits get the first
        response instead.
        A press of the fraud key gets no 422. It is recorded as a new entry, so that the report is not lost.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
        Verdict-Disposition: { $ref: "#/components/headers/Verdict-Disposition" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    SubjectLimited:
      description: >-
        The problem attempt-limit or dial-limit (with limit and Retry-After), or subject-locked (with locked_until
        and Retry-After if the lock ends by itself).
      headers:
        Retry-After: { $ref: "#/components/headers/Retry-After" }
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    NeedsLevel2:
      description: The problem upgrade-not-finished.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    Bound:
      description: >-
        The problem too-many-calls, too-many-callbacks or too-many-bytes.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    Unavailable:
      description: >-
        The problem overloaded, no-quorum, not-handed-over, undecided-in-time, intake-full, stopping,
        disk-stalled, quarantined, not-admitted, no-backup-now, no-signing-key or flow-not-ready. The
        result is unknown; retrying the same request is safe. Searches, summaries, timelines, evidence, consistency
        proofs and pages of a stream queue behind live calls. They get overloaded if that queue is full, or if
        their wait limit passes in it.
        A long poll of a stream queues too, so it can outlast its wait. Event streams never queue.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
        Retry-After: { $ref: "#/components/headers/Retry-After" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    NoRoom:
      description: >-
        The problem too-many-attempts (open attempts have used up state.open_mib), too-many-flows or disk-full
        (this node or a majority is out of disk space). Nothing was recorded. Retry if there is a Retry-After.
      headers:
        Verdict-Node: { $ref: "#/components/headers/Verdict-Node" }
        Retry-After: { $ref: "#/components/headers/Retry-After" }
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
    Delivered:
      description: The item is delivered. The body is ignored.
    PauseDelivery:
      description: The endpoint pauses until an operator resumes it.
    RetryDelivery:
      description: >-
        The item is retried on the endpoint's retry_schedule, and then becomes a dead letter. Redirects are not
        followed. 429, 502, 503 and 504 can also slow the endpoint down.
      headers:
        Retry-After:
          description: Seconds or an HTTP date. It delays the item, or with one of those four statuses the endpoint.
          schema: { type: string }
  schemas:
    State:
      type: string
      enum: [open, verified, rejected, abandoned, unreachable, expired, cancelled]
    Time: { type: string, format: date-time, examples: ["2026-11-23T17:52:06.562Z"] }
    Digits: { type: [string, "null"], pattern: "^[0-9*#]{1,32}$" }
    Url: { type: [string, "null"], maxLength: 2048, description: Under one of the allowed targets. }
    Form:
      type: object
      description: >-
        The members of the JSON body as fields, with dotted names such as challenge.digits. A body that begins
        with "{" is read as JSON. A form without its Content-Type, or declared as JSON, gets 400.
      additionalProperties: { type: string }
    Flag: { type: [boolean, string, "null"], pattern: "^([Tt][Rr][Uu][Ee]|[Ff][Aa][Ll][Ss][Ee])$" }
    Open:
      type: object
      additionalProperties: false
      description: >-
        A null member counts as absent, and so does an empty language. A placeholder, such as the text undefined, gets
        400 as call, subject or variables.payee. A member that has a value only in the query gets 400, unless the open
        is a repeat.
        Other query parameters do no harm.
      properties:
        flow: { type: [string, "null"], description: A configured flow; the default flow if absent. }
        subject: { type: [string, "null"], description: At most 256 bytes in UTF-8. A flow can require it; one with a checker does. }
        expires_in: { type: [integer, string, "null"], pattern: "^[0-9]+$", minimum: 1, maximum: 86400 }
        call:
          type: [string, "null"]
          pattern: "^[!-~]{1,256}$"
          description: >-
            The fixed URL serves this attempt to that call. A speak, approve or full_prompt flow serves no other
            call. It can be the verified call if the verifying report names none.
        dial: { oneOf: [{ $ref: "#/components/schemas/DialRequest" }, { type: "null" }] }
        proof:
          $ref: "#/components/schemas/Flag"
          description: Whether redirects carry a proof; the flow's setting if absent. True gets 400 without signing_keys.
        language: { type: [string, "null"], maxLength: 35, description: A BCP 47 tag that selects the prompts. }
        variables: { oneOf: [{ $ref: "#/components/schemas/Variables" }, { type: "null" }] }
        challenge: { oneOf: [{ $ref: "#/components/schemas/Challenge" }, { type: "null" }] }
        targets: { oneOf: [{ $ref: "#/components/schemas/Targets" }, { type: "null" }] }
    Targets:
      type: object
      additionalProperties: false
      properties:
        verified: { $ref: "#/components/schemas/Url" }
        rejected: { $ref: "#/components/schemas/Url" }
        abandoned: { $ref: "#/components/schemas/Url" }
        unreachable: { $ref: "#/components/schemas/Url" }
        expired: { $ref: "#/components/schemas/Url" }
        cancelled: { $ref: "#/components/schemas/Url" }
    Challenge:
      type: object
      description: Not allowed in a flow with a checker. Any other flow with full_prompt needs digits or generate.
      additionalProperties: false
      properties:
        digits:
          $ref: "#/components/schemas/Digits"
          description: The expected code. A speak flow reads it out, and allows only 0-9.
        generate: { $ref: "#/components/schemas/Flag", description: Verdict draws the code; excludes digits. }
        max_tries: { type: [integer, string, "null"], pattern: "^[0-9]+$", minimum: 1, maximum: 10 }
    Variables:
      type: object
      description: >-
        Text for each {name} in the flow's prompts; at most 256 bytes each. None that is used may be missing or blank.
        With full_prompt, or if the flow declares its variables, they must be exactly those of the first prompt. An
        approve flow allows only those that its prompts speak. Outside confirm flows, amount and payee are allowed only
        if the first prompt speaks them. A value that its kind (money, name or characters) refuses gets 400. Unless the
        flow declares its variables, a spoken amount is money and a spoken payee is a name. Money must follow the flow's
        decimal_mark, and have no fraction in a currency without minor units.
      maxProperties: 16
      propertyNames: { pattern: "^[A-Za-z0-9_]{1,32}$" }
      additionalProperties: { type: [string, integer, "null"] }
    DialRequest:
      type: object
      description: Verdict places the call, and serves no other. Needs the scope dial, and excludes call.
      additionalProperties: false
      required: [to]
      properties:
        to: { type: string, pattern: "^[+][1-9][0-9]{6,14}$", description: An E.164 number. }
        extension:
          type: [string, "null"]
          pattern: "^[0-9*#,]{1,20}$"
          description: >-
            Keyed after the answer and before the prompt; a comma pauses for about a second. The number must be under
            dialing.extension_prefixes.
        carrier: { type: [string, "null"], description: The only carrier to use. It must serve the number. }
    Opened:
      type: object
      required: [attempt, flow, subject, state, terminal, opened_at, expires_at, tries_left]
      properties:
        attempt: { type: string }
        flow: { type: string }
        subject: { type: string }
        state: { type: string, const: open }
        terminal: { type: boolean, const: false }
        opened_at: { $ref: "#/components/schemas/Time" }
        expires_at: { $ref: "#/components/schemas/Time" }
        tries_left: { type: integer, minimum: 1, maximum: 10 }
        language: { type: string }
        challenge:
          type: object
          description: Only for a generated code.
          required: [digits]
          properties:
            digits: { type: string }
        dial_to: { $ref: "#/components/schemas/MaskedNumber" }
        dial_extension: { type: string, description: One asterisk for each character of the extension. }
        dials: { type: array, items: { $ref: "#/components/schemas/Dial" }, description: With dial; always one pending dial. }
        url_token: { type: string, description: The parameter t of a platform's first URL. }
        warnings:
          type: array
          items: { type: string }
          description: >-
            Likely mistakes; absent if none. The open may name no flow, while none of yours is called default. A target
            may have a verdict_proof, which your page could mistake for this attempt's. The URL may have a query
            parameter other than hold_ms; only that warning can differ in a repeat. A repeat of an open that an earlier
            release has accepted can also warn of an ambiguous amount.
    Erased:
      type: object
      required: [erased]
      properties:
        erased: { type: integer, minimum: 0, description: The attempts that were not erased before. }
        behind:
          type: array
          items: { type: integer, minimum: 1 }
          description: >-
            The members that have not applied the erasure within 2 s, and may still show the data. Absent if there
            are none. A repeat reports the present state.
    Attempt:
      type: object
      description: >-
        After the retention period it has only attempt, flow, state, terminal, outcome, fraud_reported_at and details.
        After an erasure it also has erased, but neither fraud_reported_at nor outcome.verified_call.
      required: [attempt, flow, state, terminal]
      properties:
        details:
          type: boolean
          description: Present, and false, only after the retention period or an erasure.
        erased:
          type: boolean
          description: Present, and true, only after an erasure.
        attempt: { type: string }
        flow: { type: string }
        subject: { type: string }
        state: { $ref: "#/components/schemas/State" }
        terminal: { type: boolean }
        opened_at: { $ref: "#/components/schemas/Time" }
        expires_at: { $ref: "#/components/schemas/Time" }
        tries_left: { type: integer }
        language: { type: string }
        variables: { type: object, additionalProperties: { type: string } }
        dial_to: { $ref: "#/components/schemas/MaskedNumber" }
        dial_extension: { type: string, description: One asterisk for each character of the extension. }
        dials: { type: array, items: { $ref: "#/components/schemas/Dial" }, description: With dial; oldest first. }
        outcome:
          type: object
          description: Present once the attempt is terminal; without channel, call and region if no callback decided.
          required: [state, index, decided_at]
          properties:
            state: { $ref: "#/components/schemas/State" }
            index: { type: integer }
            decided_at: { $ref: "#/components/schemas/Time" }
            reason: { $ref: "#/components/schemas/Reason" }
            cause: { $ref: "#/components/schemas/Cause" }
            after_restore: { $ref: "#/components/schemas/AfterRestore" }
            channel: { type: string }
            call: { type: string }
            client:
              type: string
              description: >-
                The client or platform key of the deciding callback. Absent after a deadline, and if the attempt was
                opened below feature level 7.
            region: { type: string }
            verified_call: { type: string, description: The one call that may go to the verified target. }
        disputes:
          type: array
          description: The callbacks after the decision that claim another outcome; absent if there are none.
          items:
            type: object
            required: [index, at, event, claimed]
            properties:
              index: { type: integer }
              at: { $ref: "#/components/schemas/Time" }
              event: { type: string, description: "`outcome`, or `digits` for a right code." }
              claimed: { $ref: "#/components/schemas/State" }
              client: { type: string, description: The client or platform key that sent it. }
        unconfirmed_fraud_at:
          $ref: "#/components/schemas/Time"
          description: The first lone fraud digit, which may be a slip; absent after a report.
        fraud_reported_at:
          $ref: "#/components/schemas/Time"
          description: The first fraud report, even one after the decision.
        counts:
          type: object
          required: [callbacks, repeated, mismatched, late, contradicted, stale]
          properties:
            callbacks: { type: integer }
            repeated: { type: integer }
            mismatched: { type: integer }
            late: { type: integer }
            contradicted: { type: integer }
            stale: { type: integer }
    Reason:
      type: string
      enum: [fraud, not_placed, no_callback]
      description: A fraud report, no carrier took the call, or no valid callback followed the last dial.
    Cause:
      type: string
      description: >-
        Why the attempt was not verified; absent if it was opened below feature level 5, unless it is restored.
        Later releases may add values.
      examples: [wrong_code, locked, check_failed, hung_up, no_input, busy, no_answer, machine, restored]
    AfterRestore:
      type: boolean
      const: true
      description: >-
        The attempt was open in restored, recovered or copied data, so the old cluster may have decided it differently.
        Keep any outcome that you already have.
    MaskedNumber: { type: string, description: Only the last four digits are shown., examples: ["+*******0006"] }
    Dial:
      type: object
      description: An order to one carrier for one call.
      required: [dial, status]
      properties:
        dial: { type: integer, minimum: 1 }
        carrier: { type: string, description: Absent until the leader has claimed the dial. }
        status: { type: string, enum: [pending, placed, refused, unknown] }
        detail: { type: string, description: Why it was refused or is unknown. }
        call: { type: string }
    Dialled:
      type: object
      required: [attempt, dial]
      properties:
        attempt: { type: string }
        dial: { type: integer, description: The number of the dial that this key asked for. }
    Carriers:
      type: object
      required: [carriers]
      properties:
        carriers:
          type: array
          items:
            type: object
            required: [name, provider, calls_per_second, results]
            properties:
              name: { type: string }
              provider: { type: string }
              calls_per_second: { type: integer }
              failing: { type: boolean, description: Its circuit breaker is open; present only at the leader. }
              waiting_dials:
                type: integer
                description: >-
                  Dials that wait for their turn, and have this carrier as their first; absent if none, or while this
                  node has not caught up.
              wait_seconds:
                type: integer
                description: >-
                  Their longest wait: the oldest dial's so far, or the time that all need at calls_per_second. Present
                  only with waiting_dials.
              unreported_calls:
                type: integer
                description: Placed calls in results that ended as no_callback in the last hour; absent if none.
              failed_dials:
                type: integer
                description: >-
                  Those of recent_dials that were refused or unknown. Present only if failing is true, or if they are
                  at least 5 and more than a quarter.
              recent_dials:
                type: integer
                description: Dials in results from the last hour; present only with failed_dials.
              results:
                type: array
                description: Its part of the cluster's last 100 results, newest first.
                items:
                  type: object
                  required: [at, status]
                  properties:
                    at: { $ref: "#/components/schemas/Time" }
                    status: { type: string, enum: [placed, refused, unknown] }
                    detail: { type: string }
        public: { type: array, items: { type: string }, description: The origins that this node accepts signatures for. }
        refused_signatures:
          type: array
          description: Callbacks that this node has refused since its start. An item goes an hour after its last refusal.
          items:
            type: object
            required: [provider, reason, count, last_at]
            properties:
              provider: { type: string }
              reason: { type: string }
              count: { type: integer }
              last_at: { $ref: "#/components/schemas/Time" }
        refused_tests:
          type: array
          description: This node's first refusal of up to 16 recent calls of verdict carrier test.
          items:
            type: object
            required: [attempt, reason, signs_url]
            properties:
              attempt: { type: string }
              reason: { type: string }
              signs_url: { type: boolean, description: Whether the platform's signature covers the URL. }
              signed_for: { type: string, description: Another origin that the signature fits. }
    AttemptPage:
      type: object
      required: [attempts, next]
      properties:
        attempts: { type: array, items: { $ref: "#/components/schemas/Attempt" } }
        next: { type: [string, "null"], description: The cursor of the following page. }
    Subject:
      type: object
      required: [subject, failures, locked]
      properties:
        subject: { type: string }
        failures: { type: integer, description: Wrong codes added up over all flows. }
        locked: { type: boolean, description: Whether it has any lock. }
        locked_until:
          $ref: "#/components/schemas/Time"
          description: When the last lock ends; absent if one lasts until an unlock.
        locks:
          type: array
          items:
            type: object
            required: [reason]
            properties:
              reason: { type: string, enum: [failures, fraud] }
              flow: { type: string, description: Only for a flow's own limit. }
              until: { $ref: "#/components/schemas/Time" }
        fraud_lock_lifted: { type: boolean, const: true, description: This unlock has ended a lock after a fraud report. }
        attempt_limits:
          type: array
          description: The flows whose max_attempts refuses the subject now; absent if none. An unlock does not end these.
          items:
            type: object
            required: [flow, until]
            properties:
              flow: { type: string }
              until: { type: string, format: date-time }
        dial_limit_until:
          type: string
          format: date-time
          description: >-
            Present in a read while the number of the subject's newest dial has used up dialing.max_calls. Only the
            subject's ten newest attempts are searched for a dial. An unlock does not end this limit.
        failures_by_flow: { type: object, additionalProperties: { type: integer } }
    Callback:
      description: >-
        A null member counts as absent, even one of another event. So does an empty string, except as call or as the
        digits of the event digits. No member may appear twice. A member that has a value only in the query gets 400.
      oneOf:
        - $ref: "#/components/schemas/ProgressCallback"
        - $ref: "#/components/schemas/EndedCallback"
        - $ref: "#/components/schemas/DigitsCallback"
        - $ref: "#/components/schemas/OutcomeCallback"
        - $ref: "#/components/schemas/PollOrCancelCallback"
    ProgressCallback:
      type: object
      description: The call has progressed, or its caller asks for an agent.
      additionalProperties: false
      required: [event, call]
      properties:
        event: { type: string, enum: [initiated, ringing, answered, agent] }
        call: { $ref: "#/components/schemas/CallId" }
        sequence: { $ref: "#/components/schemas/Sequence" }
        occurred_at: { $ref: "#/components/schemas/OccurredAt" }
        channel: { $ref: "#/components/schemas/Channel" }
      patternProperties:
        "^(digits|status|outcome)$": { $ref: "#/components/schemas/Absent" }
        "^reason$": { $ref: "#/components/schemas/Absent" }
    EndedCallback:
      type: object
      description: The call has ended.
      additionalProperties: false
      required: [event, call]
      properties:
        event: { type: string, enum: [ended] }
        call: { $ref: "#/components/schemas/CallId" }
        status:
          oneOf: [{ $ref: "#/components/schemas/CallStatus" }, { $ref: "#/components/schemas/Absent" }]
          description: completed if absent.
        sequence: { $ref: "#/components/schemas/Sequence" }
        occurred_at: { $ref: "#/components/schemas/OccurredAt" }
        channel: { $ref: "#/components/schemas/Channel" }
      patternProperties:
        "^(digits|outcome)$": { $ref: "#/components/schemas/Absent" }
        "^reason$": { $ref: "#/components/schemas/Absent" }
    DigitsCallback:
      type: object
      description: >-
        Without an Idempotency-Key header, digits that are not empty need call and sequence. A final # is dropped,
        unless the expected code itself contains * or #.
      additionalProperties: false
      required: [event, digits]
      properties:
        event: { type: string, enum: [digits] }
        call: { $ref: "#/components/schemas/OptionalCallId" }
        digits: { type: string, pattern: "^[0-9*#]{0,32}$", description: "Empty digits are a poll, which passes only in the verified call." }
        sequence: { $ref: "#/components/schemas/Sequence" }
        occurred_at: { $ref: "#/components/schemas/OccurredAt" }
        channel: { $ref: "#/components/schemas/Channel" }
      patternProperties:
        "^(status|outcome)$": { $ref: "#/components/schemas/Absent" }
        "^reason$": { $ref: "#/components/schemas/Absent" }
    OutcomeCallback:
      type: object
      description: >-
        Another channel, such as an app, decides the attempt. Without an Idempotency-Key header and a call, two outcomes
        from one channel share an idempotency key, unless their sequence differs.
      additionalProperties: false
      required: [event, outcome]
      properties:
        event: { type: string, enum: [outcome] }
        call: { $ref: "#/components/schemas/OptionalCallId" }
        outcome: { type: string, enum: [verified, rejected] }
        reason:
          oneOf: [{ type: string, enum: [wrong_code, fraud] }, { $ref: "#/components/schemas/Absent" }]
          description: >-
            Only with rejected, and part of an idempotency key's meaning; a mismatch lists it as outcome. wrong_code
            counts as one wrong code of the subject, if this report decides the attempt. fraud is a fraud report, also
            after the decision, and has a derived key of its own. An attempt from before feature level 11 gets 409.
        sequence: { $ref: "#/components/schemas/Sequence" }
        occurred_at: { $ref: "#/components/schemas/OccurredAt" }
        channel: { $ref: "#/components/schemas/Channel" }
      patternProperties: { "^(digits|status)$": { $ref: "#/components/schemas/Absent" } }
    PollOrCancelCallback:
      type: object
      description: Asks for the next step, or cancels the attempt.
      additionalProperties: false
      required: [event]
      properties:
        event: { type: string, enum: [poll, cancel] }
        call: { $ref: "#/components/schemas/OptionalCallId" }
        sequence: { $ref: "#/components/schemas/Sequence" }
        occurred_at: { $ref: "#/components/schemas/OccurredAt" }
        channel: { $ref: "#/components/schemas/Channel" }
      patternProperties:
        "^(digits|status|outcome)$": { $ref: "#/components/schemas/Absent" }
        "^reason$": { $ref: "#/components/schemas/Absent" }
    Absent: { type: [string, "null"], maxLength: 0 }
    CallStatus: { type: string, enum: [completed, busy, no_answer, failed, canceled] }
    CallId: { type: string, pattern: "^[!-~]{1,256}$", description: "Not a placeholder, such as undefined." }
    OptionalCallId:
      type: [string, "null"]
      pattern: "^[!-~]{1,256}$"
      description: Not a placeholder, such as the text undefined.
    Sequence: { type: [integer, string, "null"], pattern: "^[0-9]*$", minimum: 0, maximum: 18446744073709551615 }
    OccurredAt:
      anyOf: [{ type: string, format: date-time }, { $ref: "#/components/schemas/Absent" }]
      description: In the years 1970 to 9999, with an offset such as Z, +01:00 or +0100.
    Channel: { type: [string, "null"], pattern: "^[A-Za-z0-9._:-]{0,32}$", description: voice if absent. }
    Answer:
      type: object
      required: [attempt, state, terminal, index, next]
      properties:
        attempt: { type: string }
        state: { $ref: "#/components/schemas/State" }
        terminal: { type: boolean }
        index: { type: integer, description: The log entry that the state comes from. }
        next: { $ref: "#/components/schemas/Next" }
        reason: { type: string, enum: [fraud], description: A fraud report decided the attempt. }
        fraud_reported: { type: boolean, const: true, description: This report or this call has reported fraud in time or late. }
        unchecked: { type: boolean, const: true, description: The check failed and used no try. Do not call the digits wrong. }
        ignored: { type: boolean, const: true, description: The digits answered no prompt and will never count. }
        agent: { type: boolean, const: true, description: The redirect leads to the agent; the attempt stays open. }
        call_verified:
          type: boolean
          description: >-
            Let a person in only if this is true. It is true for the verified call. Digits without a call get true
            only if they verified the attempt, also in their retries. Absent means false.
    Next:
      type: object
      description: What the call does next.
      required: [action]
      properties:
        action: { type: string, enum: [redirect, hangup, gather, wait, none] }
        url: { type: string, description: With redirect. }
        proof: { type: string, description: With redirect; the JWT that url has as verdict_proof. }
        digits: { type: integer, description: With gather; the length of the longest entry. }
        min_digits: { type: integer, description: With gather if the length varies; that of the shortest entry. }
        tries_left: { type: integer, description: With gather. }
        step: { type: integer, description: With gather; the gather's number. }
        code: { type: string, description: With gather in a speak flow; the code to read out. Needs the scope speak or decide. }
        drawn_digits:
          type: string
          pattern: "^[0-9]{2,4}$"
          description: With gather in a flow with drawn_digits; speak them, and have the caller enter them.
        seconds: { type: integer, description: With wait. }
    Timeline:
      type: object
      required: [attempt, entries]
      properties:
        attempt: { type: string }
        kind: { type: string, enum: [code, confirm, speak, approve], description: The kind of the attempt's flow. }
        entries:
          type: array
          items: { $ref: "#/components/schemas/TimelineEntry" }
    TimelineEntry:
      type: object
      required: [index, at, event, state_before, state_after]
      properties:
        index: { type: integer }
        at: { $ref: "#/components/schemas/Time", description: The leader's timestamp. }
        received_at: { $ref: "#/components/schemas/Time", description: The receiving node's timestamp. }
        occurred_at: { $ref: "#/components/schemas/Time" }
        region: { type: string }
        node: { type: integer }
        provider: { type: string }
        key: { type: string }
        call: { type: string }
        event:
          type: string
          description: >-
            A callback's event, opened, or one of four others. dial: Verdict was asked to place a call. check: a try was
            reserved for one request to the checker. deadline: a time limit passed, such as expires_in or grace.
            decided: no call was placed, or the attempt is erased or past its retention period.
          enum:
            - opened
            - initiated
            - ringing
            - answered
            - digits
            - poll
            - ended
            - outcome
            - cancel
            - agent
            - dial
            - check
            - deadline
            - decided
        sequence: { type: integer }
        channel: { type: string }
        dial: { type: integer, description: With the event dial; its number. }
        carrier: { type: string }
        detail:
          type: string
          description: >-
            Why the dial was refused or is unknown, or why the check has failed. From feature level 7, it starts with
            "no code to compare" for digits of a code attempt that was opened without a challenge.
        prompt: { type: string, description: "With the event opened; the words of the request, without a code." }
        silence: { type: boolean, const: true, description: "The answer asked for keys, and a gather ended without any." }
        status: { type: string, description: "How a call ended, or a dial's current status." }
        outcome: { type: string }
        client: { type: string, description: "The first sender: a client's name, or PROVIDER:KEY for a platform." }
        code:
          type: string
          enum: [right, wrong, incomplete, duplicate, locked, key_press, fraud, ignored, agent_key, unchecked]
          description: >-
            How the entry was judged. incomplete: it had the wrong length or stray symbols, which only platform routes
            allow, at most 3 times per attempt. duplicate: it repeated a wrong entry's call, sequence and digits under
            another idempotency key. locked: the subject is locked. key_press: it asked for the spoken code. fraud: it
            reported fraud. ignored: it answered no prompt. agent_key: it asked for an agent. unchecked: the check
            failed, or the checker was not asked. A reported outcome has wrong for the reason wrong_code, and fraud
            for the reason fraud.
        checker: { type: string, description: With the event check and with the digits that it concerns. }
        reason: { $ref: "#/components/schemas/Reason" }
        answered_by: { type: string, enum: [human, machine, fax] }
        answer:
          $ref: "#/components/schemas/Next"
          description: >-
            The next step decided for the first delivery, without a proof or a query. Absent for a mismatch. The
            platform may have received a hold or a plain acknowledgement instead.
        turned_away: { type: boolean, const: true, description: The attempt is meant or verified for another call. }
        transferred: { type: boolean, const: true, description: The call was sent to the agent. }
        received_in_time: { type: boolean, const: true, description: Digits received before the expiry and committed after it. }
        disposition: { type: string }
        differs: { type: array, items: { type: string } }
        state_before: { $ref: "#/components/schemas/State" }
        state_after: { $ref: "#/components/schemas/State" }
        repeats: { type: integer }
        last_repeat_at: { $ref: "#/components/schemas/Time" }
    Cluster:
      type: object
      required:
        [leader, term, node, level, best_leader, decision_ms, best_decision_ms, election_timeout_ms, retention, nodes, cluster, links]
      properties:
        cluster: { type: string, description: The cluster's name. }
        log_time_lead_ms:
          type: integer
          description: How far the dates of new outcomes are ahead of most clocks; absent within 2 s.
        retention_delay_seconds:
          type: integer
          description: How far retention is behind while it waits after a leap of the date; absent otherwise.
        snapshot:
          type: object
          description: The progress of this node's download of a snapshot; absent if there is none.
          required: [bytes, total_bytes]
          properties:
            bytes: {type: integer}
            total_bytes: {type: integer}
            seconds_left: {type: integer, description: At the rate so far; absent until a chunk has arrived.}
        findings:
          type: array
          description: What is wrong, worst first, with the findings of every node that this one hears.
          items:
            type: object
            required: [code, severity, text, remedy]
            properties:
              code: { type: string, description: Stable; later releases add more. See docs/reference/findings.md. }
              severity: { type: string, enum: [critical, warning, note] }
              text: { type: string }
              remedy: { type: string }
              node: { type: integer, description: The node that it is about. }
              command: { type: string, description: A command that helps with the remedy. }
              since: { $ref: "#/components/schemas/Time", description: When this node first saw it. }
              attempt: { type: string, description: The attempt that it names. }
        scopes: { type: array, items: { type: string }, description: Those of the request's token. }
        refused_reload:
          type: string
          description: Why this node refused its last reload; absent once one succeeds.
        restored:
          type: object
          description: The newest restore, recovery or start from copied directories; absent if there was none.
          required: [as_of, sequence, open_attempts]
          properties:
            as_of: { $ref: "#/components/schemas/Time", description: When the old data ends. }
            sequence: { type: integer, description: The first feed sequence of the new history. }
            open_attempts: { type: integer, description: How many attempts were open in the old data. }
            last_expires_at: { $ref: "#/components/schemas/Time", description: "Their last expiry, or as_of if the restore expired them; absent without any." }
        running_out:
          type: array
          description: What is about to run out at this node, in words; absent if nothing is.
          items: { type: string }
        links:
          type: array
          description: One item for every ordered pair of nodes.
          items:
            type: object
            required: [from, to, up, round_trip_ms]
            properties:
              from: { type: integer }
              to: { type: integer }
              up:
                type: [boolean, "null"]
                description: Whether from has heard from to in the last two seconds; null if from is unreachable.
              round_trip_ms: { type: [number, "null"], description: The shortest recent round trip; null unless up. }
              tls_error:
                type: string
                description: Why the answering node's last try to connect has failed in TLS; absent otherwise.
        leader: { type: [integer, "null"] }
        term: { type: integer }
        node: { type: integer, description: The node that answers. }
        level: { type: integer, description: The feature level that this node has applied. }
        best_leader:
          type: [integer, "null"]
          description: >-
            The node that should lead by measured round trips: the current leader, unless another
            is clearly better. Null until all round trips are known.
        decision_ms:
          type: [number, "null"]
          description: Mean commit latency over all regions with this leader, computed from round trips.
        best_decision_ms:
          type: [number, "null"]
          description: The same with the best leader.
        election_timeout_ms:
          type: [number, "null"]
          description: The current election timeout.
        configuration:
          type: object
          description: >-
            Fingerprints of this node's settings that should be equal on all nodes, by name, such as
            allowed_targets, flows.login or secrets.tokens.read. Unset settings are absent. Fingerprints of
            secrets are keyed with digest_key. A client that is limited to flows gets only theirs.
          additionalProperties: { type: string }
        retention:
          type: object
          description: How long decided attempts are kept, in seconds.
          required: [details_seconds, forget_after_seconds]
          properties:
            details_seconds: { type: integer, description: With their timelines. }
            forget_after_seconds: { type: [integer, "null"], description: Their outcomes; null means forever. }
        nodes:
          type: array
          items:
            type: object
            required:
              [node, region, role, disk, commit_index, applied_index, reachable, round_trip_ms, http, condition, directory, starts, refused, intake, clock_correction_ms, log_missing_entries, version, supported_level, certificates]
            properties:
              node: { type: integer }
              region: { type: string }
              role: { type: string, enum: [leader, follower, pre_candidate, candidate, learner, repairing, unknown] }
              disk:
                description: With reserve there is no space for new attempts; with full, none for any entry.
                oneOf: [{ type: string, enum: [good, reserve, full, stalled] }, { type: "null" }]
              avoids_leading:
                type: array
                items: { type: string }
                description: >-
                  Why it prefers another leader: stopping, carrier_unreachable, receiver_unreachable, or configured for
                  placement.lead. More reasons may be added. Absent if it reports none.
              slow_sync_ms:
                type: integer
                description: How long its latest log syncs took; present only from 200 ms on. disk can still be good.
              caught_up:
                type: boolean
                description: >-
                  Whether it leads, or is known to be at most about 3 seconds behind its leader. Absent if it is
                  unreachable.
              commit_index: { type: [integer, "null"] }
              applied_index: { type: [integer, "null"] }
              reachable: { type: boolean }
              round_trip_ms: { type: [number, "null"] }
              http: { type: string }
              condition:
                type: string
                enum: [healthy, forming, excluded, repairing, quarantined, rebuilding, damaged, unknown]
              directory: { type: [string, "null"], description: The ID of its admitted data directory. }
              starts: { type: [integer, "null"], description: The number of starts on that directory. }
              refused: { type: [string, "null"], description: Why it is excluded. }
              intake:
                description: Queued callbacks that are not yet in the log; null if unknown.
                type: [object, "null"]
                required: [records, bytes, oldest_seconds]
                properties:
                  records: { type: integer }
                  bytes: { type: integer }
                  oldest_seconds: { type: integer }
              clock_correction_ms:
                description: >-
                  How far its clock is behind the majority's; 0 unless a majority disagrees with it; null
                  for the other nodes.
                type: [integer, "null"]
              log_missing_entries:
                description: Log entries missing from its disk; null for the other nodes.
                type: [integer, "null"]
              version: { type: [string, "null"], description: Its release; null if unknown. }
              supported_level: { type: [integer, "null"], description: Its highest feature level; null if unknown. }
              certificates:
                description: As last heard; empty without TLS; null if unknown.
                type: [array, "null"]
                items:
                  type: object
                  required: [use, expires_at]
                  properties:
                    use: { type: string, enum: [http, peer, ca] }
                    expires_at: { $ref: "#/components/schemas/Time" }
    Upgrade:
      type: object
      required: [level]
      properties:
        level: { type: integer }
    FeedPage:
      type: object
      required: [origin, items]
      properties:
        origin: { type: string, description: Changes with a restore. }
        items: { type: array, items: { $ref: "#/components/schemas/FeedItem" } }
        cursor: { $ref: "#/components/schemas/FeedCursor" }
        flows: { $ref: "#/components/schemas/FeedFlows" }
    FeedCursor:
      type: integer
      description: >-
        The last sequence that was examined, for the next after, or with order=desc for the next before. Absent while
        the stream is empty. A filtered request examines at most 10,000 items, so go on while the cursor moves.
    FeedFlows:
      type: array
      items: { type: string }
      description: >-
        Present if the client is limited to these flows. The page then has only their items, and may be empty although
        more follow.
    FeedItem:
      type: object
      required: [sequence, attempt, flow, state, index, decided_at, leaf]
      properties:
        sequence: { type: integer }
        attempt: { type: string }
        flow: { type: string }
        state: { $ref: "#/components/schemas/State" }
        reason: { $ref: "#/components/schemas/Reason" }
        cause: { $ref: "#/components/schemas/Cause" }
        after_restore: { $ref: "#/components/schemas/AfterRestore" }
        country: { type: string, description: The calling code of the dialled number., examples: ["+44"] }
        carrier: { type: string, description: "That of the served call, or else the last one that was asked." }
        region:
          type: string
          description: >-
            That of the deciding callback, or else of the last callback, or else of the open. Items from before feature
            level 11 have none.
        index: { type: integer, description: The log entry that decided the attempt. }
        decided_at: { $ref: "#/components/schemas/Time" }
        leaf: { type: string, contentEncoding: base64, description: The item as a Merkle leaf. }
    Summary:
      type: object
      required: [groups]
      properties:
        groups: { type: array, items: { $ref: "#/components/schemas/SummaryGroup" } }
    SummaryGroup:
      type: object
      description: A dimension is absent if it was not asked for, or if its value is not known.
      required: [count, verified]
      properties:
        flow: { type: string }
        state: { $ref: "#/components/schemas/State" }
        cause: { $ref: "#/components/schemas/Cause" }
        carrier: { type: string, description: "That of the served call, or else the last one that was asked." }
        country: { type: string, description: The calling code of the dialled number., examples: ["+44"] }
        region: { type: string, description: As in the feed. }
        hour: { $ref: "#/components/schemas/Time" }
        day: { type: string, format: date, description: In UTC. }
        count: { type: integer }
        verified: { type: integer, description: How many of count were verified. }
    AlertPage:
      type: object
      required: [origin, items]
      properties:
        origin: { type: string, description: Changes with a restore. }
        items: { type: array, items: { $ref: "#/components/schemas/Alert" } }
        cursor: { $ref: "#/components/schemas/FeedCursor" }
        flows: { $ref: "#/components/schemas/FeedFlows" }
    Alert:
      type: object
      required: [sequence, type, attempt, flow, at]
      properties:
        sequence: { type: integer }
        type: { type: string, enum: [fraud_reported, subject_locked] }
        attempt: { type: string, description: The attempt that was reported or that caused the lock. }
        flow: { type: string }
        reason: { type: string, enum: [fraud], description: With subject_locked; a fraud report caused the lock. }
        at: { $ref: "#/components/schemas/Time" }
    DisputePage:
      type: object
      required: [origin, items]
      properties:
        origin: { type: string, description: Changes with a restore. }
        items: { type: array, items: { $ref: "#/components/schemas/DisputeItem" } }
        cursor: { $ref: "#/components/schemas/FeedCursor" }
        flows: { $ref: "#/components/schemas/FeedFlows" }
    DisputeItem:
      type: object
      required: [sequence, attempt, flow, state, claimed, at]
      properties:
        sequence: { type: integer }
        attempt: { type: string }
        flow: { type: string }
        state: { $ref: "#/components/schemas/State", description: The outcome that stands. }
        claimed: { type: string, enum: [verified, rejected], description: What the late callback has claimed. }
        at: { $ref: "#/components/schemas/Time" }
    OutcomeEvent:
      type: object
      required: [type, timestamp, origin, data]
      properties:
        type:
          type: string
          enum:
            - attempt.verified
            - attempt.rejected
            - attempt.abandoned
            - attempt.unreachable
            - attempt.expired
            - attempt.cancelled
        timestamp: { $ref: "#/components/schemas/Time" }
        origin: { type: string, description: The feed's origin. Compare sequences only within one origin. }
        data: { $ref: "#/components/schemas/FeedItem" }
    AlertEvent:
      type: object
      required: [type, timestamp, origin, data]
      properties:
        type: { type: string, enum: [alert.fraud_reported, alert.subject_locked] }
        timestamp: { $ref: "#/components/schemas/Time" }
        origin: { type: string, description: The feed's origin. Compare sequences only within one origin. }
        data: { $ref: "#/components/schemas/Alert" }
    DisputeEvent:
      type: object
      required: [type, timestamp, origin, data]
      properties:
        type: { type: string, enum: [dispute.raised] }
        timestamp: { $ref: "#/components/schemas/Time" }
        origin: { type: string, description: The feed's origin. Compare sequences only within one origin. }
        data: { $ref: "#/components/schemas/DisputeItem" }
    CheckRequest:
      type: object
      required: [type, timestamp, data]
      properties:
        type: { type: string, const: digits.check }
        timestamp: { $ref: "#/components/schemas/Time" }
        data:
          type: object
          required: [attempt, flow, subject, digits]
          properties:
            attempt: { type: string }
            flow: { type: string }
            subject: { type: string }
            call: { type: string, description: Absent if the callback named none. }
            digits: { type: string, pattern: "^[0-9]{1,16}$" }
    CheckAnswer:
      type: object
      required: [right]
      properties:
        right: { type: boolean }
    KeySet:
      type: object
      required: [keys]
      properties:
        keys:
          type: array
          items:
            type: object
            required: [kty, crv, use, alg, kid, x]
            properties:
              kty: { type: string, const: OKP }
              crv: { type: string, const: Ed25519 }
              use: { type: string, const: sig }
              alg: { type: string, const: EdDSA }
              kid: { type: string, description: The key's thumbprint (RFC 7638). }
              x: { type: string }
    Webhook:
      type: object
      required: [name, destination, stream, registered, paused, paused_until, cursor, lag, oldest_undelivered, retries,
        dead_letters, dead_letter_sequences, skipped, last_error, last_error_at]
      properties:
        name: { type: string }
        destination: { type: string, description: The URL without its path and query. }
        stream: { type: string, enum: [outcomes, alerts, disputes] }
        registered: { type: boolean, description: False until a leader has the endpoint in its configuration. }
        paused: { type: boolean, description: True until resume. }
        paused_until:
          type: [string, "null"]
          format: date-time
          description: The end of a pause that an overloaded receiver has asked for with Retry-After.
        cursor: { type: integer, description: Every item below this sequence has been tried or left out. }
        lag: { type: integer, description: Items of its stream from the cursor on. }
        oldest_undelivered: { type: [integer, "null"], description: The lowest sequence that awaits a try. }
        retries: { type: integer }
        dead_letters: { type: integer }
        dead_letter_sequences: { type: array, items: { type: integer } }
        retry_sequences: { type: array, items: { type: integer } }
        states: { type: array, items: { type: string }, description: The states of the outcomes that it gets. }
        flows: { type: array, items: { type: string }, description: Absent unless it is limited to these flows. }
        skipped: { type: integer, description: Items that were forgotten before their delivery. }
        last_error: { type: [string, "null"], description: It names the sending node and its proxy. }
        last_error_at: { type: [string, "null"], format: date-time }
    HandOver:
      type: object
      additionalProperties: false
      required: [node]
      properties:
        node: { type: integer, minimum: 1 }
    Transfer:
      type: object
      additionalProperties: false
      required: [node]
      properties:
        node: { type: integer, minimum: 1 }
        forward: { type: boolean, description: A follower passes the request to the leader instead of answering 409. }
    HandedOver:
      type: object
      required: [leader, term]
      properties:
        leader: { type: integer }
        term: { type: integer }
    Members:
      type: object
      required: [index, leader, changing, members, removed]
      properties:
        index: { type: integer, description: The log index of the newest change; 0 before the first. }
        leader: { type: [integer, "null"] }
        changing: { type: [integer, "null"], description: The node of a change in progress. }
        members:
          type: array
          items:
            type: object
            required: [node, region, role, peer, http, reachable]
            properties:
              node: { type: integer }
              region: { type: string }
              role: { type: string, enum: [voter, learner] }
              peer: { type: string }
              http: { type: string }
              public: { type: string }
              reachable: { type: boolean }
              condition: { type: string, description: Absent if the node is unreachable. }
              applied_index: { type: integer, description: Absent if the node is unreachable. }
        removed: { type: array, items: { type: integer }, description: Numbers that cannot be used again. }
    NewMember:
      type: object
      additionalProperties: false
      required: [node, region, peer, http]
      properties:
        node: { type: integer, minimum: 1, maximum: 65535 }
        region: { type: string, pattern: "^[A-Za-z0-9._:-]{1,64}$" }
        peer: { type: string, description: A host and port that the other nodes can reach. }
        http: { type: string, description: Likewise. }
        public: { type: [string, "null"], description: The origin that platforms call. }
    MemberAddresses:
      type: object
      additionalProperties: false
      description: An absent address stays unchanged.
      properties:
        peer: { type: [string, "null"] }
        http: { type: [string, "null"] }
        public: { type: [string, "null"] }
    Readmission:
      type: object
      required: [node, directory]
      properties:
        node: { type: integer }
        directory: { type: string, description: The ID of the readmitted data directory. }
    Rebuild:
      type: object
      required: [node, condition]
      properties:
        node: { type: integer }
        condition: { type: string }
    Backup:
      type: object
      required: [backup, node, cluster, directory, state]
      properties:
        backup: { type: string, description: Its name in paths. }
        node: { type: integer }
        cluster: { type: string }
        directory: { type: [string, "null"], description: The ID of the node's data directory. }
        state: { type: string, enum: [preparing, ready] }
        entry:
          description: The last entry included in the state and the log. Present once ready.
          type: object
          required: [term, index, time]
          properties:
            term: { type: integer }
            index: { type: integer }
            time: { $ref: "#/components/schemas/Time" }
        digest_key_mark: { type: string, description: A fingerprint of digest_key in 16 hexadecimal digits. }
        log_from:
          type: integer
          description: The first log entry, or the one after entry if the log is empty. Present once ready.
        compared: { type: boolean, description: Whether a majority confirmed the state hash. Present once ready. }
        current:
          type: boolean
          description: False if the node was without a majority, so that outcomes may be missing. In every state.
        files:
          description: Present once ready.
          type: array
          items:
            type: object
            required: [file, bytes, checksum]
            properties:
              file: { type: string }
              bytes: { type: integer }
              checksum:
                type: integer
                description: >-
                  The CRC-32C stored in the file. It covers CHECKPOINT without its last four bytes, or a
                  data file's index.
    Problem:
      type: object
      required: [type, title, status, detail]
      properties:
        type:
          type: string
          enum:
            - urn:verdict:problem:invalid-request
            - urn:verdict:problem:unauthenticated
            - urn:verdict:problem:forbidden
            - urn:verdict:problem:bad-signature
            - urn:verdict:problem:unknown-route
            - urn:verdict:problem:unknown-provider
            - urn:verdict:problem:unknown-attempt
            - urn:verdict:problem:unknown-backup
            - urn:verdict:problem:unknown-webhook
            - urn:verdict:problem:no-backup-now
            - urn:verdict:problem:wrong-method
            - urn:verdict:problem:request-timed-out
            - urn:verdict:problem:opened-differently
            - urn:verdict:problem:not-leader
            - urn:verdict:problem:cursor-forgotten
            - urn:verdict:problem:details-removed
            - urn:verdict:problem:too-old
            - urn:verdict:problem:subject-locked
            - urn:verdict:problem:attempt-limit
            - urn:verdict:problem:call-in-use
            - urn:verdict:problem:destination-not-allowed
            - urn:verdict:problem:dial-limit
            - urn:verdict:problem:dial-conflict
            - urn:verdict:problem:attempt-open
            - urn:verdict:problem:unknown-member
            - urn:verdict:problem:member-refused
            - urn:verdict:problem:member-unreachable
            - urn:verdict:problem:change-pending
            - urn:verdict:problem:not-caught-up
            - urn:verdict:problem:not-waiting
            - urn:verdict:problem:other-node
            - urn:verdict:problem:state-needed
            - urn:verdict:problem:too-large
            - urn:verdict:problem:unsupported-type
            - urn:verdict:problem:mismatched
            - urn:verdict:problem:too-many-calls
            - urn:verdict:problem:too-many-callbacks
            - urn:verdict:problem:too-many-bytes
            - urn:verdict:problem:overloaded
            - urn:verdict:problem:no-quorum
            - urn:verdict:problem:not-handed-over
            - urn:verdict:problem:undecided-in-time
            - urn:verdict:problem:stopping
            - urn:verdict:problem:intake-full
            - urn:verdict:problem:disk-stalled
            - urn:verdict:problem:quarantined
            - urn:verdict:problem:not-admitted
            - urn:verdict:problem:flow-not-ready
            - urn:verdict:problem:too-many-attempts
            - urn:verdict:problem:too-many-flows
            - urn:verdict:problem:disk-full
            - urn:verdict:problem:malformed-message
            - urn:verdict:problem:upgrade-not-finished
            - urn:verdict:problem:upgrade-refused
            - urn:verdict:problem:no-signing-key
            - urn:verdict:problem:not-decided
            - urn:verdict:problem:no-evidence
        title: { type: string }
        status: { type: integer }
        detail: { type: string }
        field: { type: string }
        differs: { type: array, items: { type: string } }
        state: { type: string, description: "For a reused key, the state when this content was recorded, or else the current one." }
        limit: { type: integer }
        leader: { type: integer }
        locked_until: { $ref: "#/components/schemas/Time" }
        oldest: { type: integer }
        retry_after: { type: integer }
