import HTTP
import Providers
package import Verification

/// Which flows the credentials of one voice platform may touch, and which accounts they are tied to.
package struct PlatformAccess: Sendable {
    private struct Account: Equatable {
        let name: String
        let flows: FlowFilter
    }

    private static let stepSigner = BandwidthProvider.signer(ofUser: BandwidthProvider.stepUser)

    /// For the secrets that are tied to no account, and the accounts without a list of their own.
    private let flows: FlowFilter
    /// By the name that timelines give the key.
    private var accounts: [String: Account] = [:]
    /// Each list of flows by its field, for warnings.
    private(set) var lists: [(field: String, flows: FlowFilter)] = []

    init(reading fields: FieldReader) {
        flows = fields.flowFilter()
        lists = [("\(fields.path.appending("flows"))", flows)]
    }

    /// Reads the `flows` of an account's entry, whose secrets have these `signers`.
    mutating func add(account name: String, signers: [String], reading entry: FieldReader) {
        let own = entry.flowFilter()
        lists.append(("\(entry.path.appending("flows"))", own))
        let account = Account(name: name, flows: own.isLimited ? own : flows)
        let others = accounts.filter { $0.value.name == name || signers.contains($0.key) }
        if others.values.contains(where: { $0.flows != account.flows }) {
            entry.report("flows", "must be the same in every entry of this account")
        }
        for signer in signers { accounts[signer] = account }
    }

    /// Verdict's own password in a Bandwidth document does not say which account has got it.
    package func flows(of signer: String?) -> FlowFilter {
        guard signer != Self.stepSigner else { return flows(ofAccountsWhere: { _ in true }) }
        return (signer.flatMap { accounts[$0] }?.flows ?? flows).withCarrierTests
    }

    package func account(of signer: String?) -> String? { signer.flatMap { accounts[$0]?.name } }

    package var hasSeveralAccounts: Bool { Set(accounts.values.map(\.name)).count > 1 }

    /// The flows that any of these accounts may touch; the platform's if there is no such account.
    package func flows(ofAccountsWhere matches: (String) -> Bool) -> FlowFilter {
        let lists = accounts.values.filter { matches($0.name) }.map(\.flows)
        return lists.reduce(lists.first ?? flows) { $0.union($1) }.withCarrierTests
    }
}

extension FlowFilter {
    /// A limited account can still be tested.
    fileprivate var withCarrierTests: FlowFilter {
        isLimited ? union(FlowFilter([CarrierTestFlow.name])) : self
    }

    /// Names each flow of the list at `field` that the configuration lacks.
    func warnings(at field: String, configured: [String]) -> [String] {
        (names ?? []).subtracting(configured).sorted().map {
            "\(field): \($0) is not a configured flow"
        }
    }
}

extension FieldReader {
    /// Reads the optional list `flows`.
    func flowFilter() -> FlowFilter {
        let names = strings("flows") { Token.isValid($0.utf8) ? nil : "must be a flow's name" }
        if count(of: "flows") == 0 {
            report("flows", "must name at least one flow, or be left out")
        }
        return FlowFilter(has("flows") ? Set(names.map(\.text)) : nil)
    }
}
