package import API
package import HTTP

/// What a `Node` asks the process that runs it, because the answer needs I/O.
package protocol NodeProcess: AnyObject {
    /// It may ask the file system, so it is not read in every loop iteration.
    var facts: ProcessFacts { get }
    /// The same as in `facts`, but cheap.
    var certificateTerms: [ProcessFacts.CertificateTerm] { get }
    var usage: ProcessUsage { get }

    /// The response to a route under `/console`, whose files are part of the program.
    func consoleResponse(to route: Route) throws(Problem) -> Response
}
