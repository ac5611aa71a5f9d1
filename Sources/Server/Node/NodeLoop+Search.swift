import HTTP
import Verification

extension NodeLoop {
    func serveInbound(_ name: String, _ request: Request, _ exchange: Exchange) throws(Problem) {
        throw .unknownRoute
    }
    func findAttempts(_ request: Request, _ exchange: Exchange) throws(Problem) {
        throw .unknownRoute
    }
    func showSubject(_ encoded: String, _ exchange: Exchange) throws(Problem) {
        throw .unknownRoute
    }
    func unlockSubject(_ encoded: String, _ exchange: Exchange) throws(Problem) {
        throw .unknownRoute
    }
}
