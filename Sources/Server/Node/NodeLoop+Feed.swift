import HTTP
import Verification

extension NodeLoop {
    func serveFeed(_ request: Request, _ exchange: Exchange) throws(Problem) { throw .unknownRoute }
}
