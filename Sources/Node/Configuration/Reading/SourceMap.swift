package import HTTP

/// On which line each value of a document begins.
package struct SourceMap: Sendable {
    private var lines: [FieldPath: Int] = [:]
    /// Fields that an object has twice: the later place, and the line of the first.
    package private(set) var duplicates: [(path: FieldPath, line: Int, first: Int)] = []

    package init(of document: JSONNode.Entry) { add(document, at: .root) }

    /// The line of a value, or of the innermost object or list around its place if it is absent.
    package func line(of path: FieldPath) -> Int {
        var path = path
        while true {
            if let line = lines[path] { return line }
            guard let parent = path.parent else { return 1 }
            path = parent
        }
    }

    private mutating func add(_ entry: JSONNode.Entry, at path: FieldPath) {
        if let first = lines[path] { return duplicates.append((path, entry.line, first)) }
        lines[path] = entry.line
        switch entry.value {
        case .object(let members):
            for member in members { add(member, at: path.appending(member.name)) }
        case .array(let items):
            for (index, item) in items.enumerated() { add(item, at: path.appending(index)) }
        default: break
        }
    }
}
