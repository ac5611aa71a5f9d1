internal import HTTP

/// The body that answers a hand-over: who leads now, and since which term.
enum HandOverBody {
    static func bytes(leader: UInt32, term: UInt64) -> [UInt8] {
        var json = JSONText()
        json.beginObject()
        json.member("leader", leader)
        json.member("term", term)
        json.endObject()
        return json.bytes
    }
}

/// The body that answers the end of an upgrade: the level that is active now.
enum UpgradeBody {
    static func bytes(level: UInt8) -> [UInt8] { Array(#"{"level":\#(level)}"#.utf8) }
}

/// The response to a bootstrap, which names the node that has founded the cluster.
enum BootstrapBody {
    static func bytes(node: UInt32) -> [UInt8] { Array(#"{"node":\#(node)}"#.utf8) }
}

/// The body that answers a readmission: which directory stands for the node now.
enum ReadmissionBody {
    static func bytes(node: UInt32, directory: String) -> [UInt8] {
        var json = JSONText()
        json.beginObject()
        json.member("node", node)
        json.member("directory", directory)
        json.endObject()
        return json.bytes
    }
}

/// The body that answers the wish to build a node's state anew: what it does now.
enum RebuildBody {
    static func bytes(node: UInt32, condition: String) -> [UInt8] {
        var json = JSONText()
        json.beginObject()
        json.member("node", node)
        json.member("condition", condition)
        json.endObject()
        return json.bytes
    }
}
