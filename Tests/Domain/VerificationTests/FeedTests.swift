import Testing
import Verification

@Suite("the feed in the state", .inMemoryAndPaged)
struct FeedTests {
    @Test("each decision is one item, in log order, across pages")
    func order() {
        var script = Script.upgraded()
        script.open(number: 9, expiresIn: 20)
        script.open(number: 8, expiresIn: 20)
        script.open(number: 7, expiresIn: 30)
        script.verify(0..<4)
        script.guess(Script.right, number: 0)
        script.advance(seconds: 60)
        script.apply(.tick)
        let items = script.machine.allFeedItems
        #expect(items.map(\.sequence) == Array(0..<7))
        #expect(items.map(\.attempt) == [0, 1, 2, 3, 8, 9, 7].map { Script.id($0) })
        #expect(items.suffix(4).map(\.state) == [.verified, .expired, .expired, .expired])
        #expect(items.last?.index == script.entry)
    }

    @Test("a read may begin at any item, in a full page or in the unfinished one")
    func anyStart() {
        var script = Script.upgraded()
        for count in 1...11 {
            script.verify(count - 1..<count)
            let all = script.machine.allFeedItems
            #expect(all.count == count)
            for item in all {
                let page = script.machine.feed.page(of: item.sequence)
                let range = item.sequence..<item.sequence + 1
                #expect(script.machine.feedItems(page: page, in: range) == [item])
            }
        }
    }

    @Test("a search of the headers finds what a read of the items finds")
    func search() {
        var script = Script.upgraded()
        script.open(number: 9, expiresIn: 3)
        script.verify(0..<7)
        let all = script.machine.allFeedItems
        #expect(all.count == 8 && all.count { $0.state == .expired } == 1)
        let feed = script.machine.feed
        for start in 0..<feed.count {
            let range = start..<feed.sequences(ofPage: feed.page(of: start)).upperBound
            for item in all {
                let found = script.machine.firstFeedSequence(in: range, of: .outcomes) {
                    $0 == item.header
                }
                #expect(found == (range.contains(item.sequence) ? item.sequence : range.upperBound))
            }
        }
    }

    @Test("a search stops at a forgotten item, in a page that is partly or wholly forgotten")
    func searchAtForgottenItem() {
        var script = Script.upgraded()
        script.verify(0..<8)
        script.keep(details: 1, outcomes: 3)
        let found = [0..<3, 3..<6, 4..<6].map { (range: Range<UInt64>) in
            script.machine.firstFeedSequence(in: range, of: .outcomes) { _ in false }
        }
        #expect(found == [0, 3, 6])
    }

    @Test("it starts at activation, and an attempt of level 1 has no commitment")
    func activation() {
        var script = Script(level: .one)
        script.open(Script.id(1))
        script.open(Script.id(2))
        script.guess(Script.right, number: 1)
        script.activate(.two)
        script.guess(Script.right, number: 2)
        let items = script.machine.allFeedItems
        #expect(items.map(\.attempt) == [Script.id(2)])
        #expect(items.first?.leaf.suffix(32).allSatisfy { $0 == 0 } == true)
        #expect(script.machine.indexRecordCount == 0)
    }

    @Test("a leaf and its commitment keep their bytes, also after later callbacks")
    func frozenLeaf() throws {
        var script = Script.upgraded(to: .two)
        script.open(number: 1)
        script.outcome(.verified, key: "k")
        script.cancel()
        let leaf = try #require(script.machine.allFeedItems.first).leaf
        let hex = leaf.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
        // The flow's digest is "login" here; the last part was computed apart from this code.
        let fields = [
            "01", "0000000000000000", "0000000000000005", "00000000000f4240", "01", "6c6f67696e",
            "04", "76615f31", "69cc08cf1e5467c9355602fa120eb090804bc0f46d0df0fc4fc37e05e57e992c",
        ]
        #expect(hex == fields.joined())
    }

    @Test("items outlast the details, and are forgotten one by one without renumbering")
    func retention() {
        var script = Script.upgraded()
        script.verify(0..<8)
        let all = script.machine.allFeedItems
        script.keep(details: 1, outcomes: nil)
        #expect(script.machine.allFeedItems == all)
        script.keep(details: 1, outcomes: 3)
        #expect(script.machine.allFeedItems == Array(all[4...]))
    }

    @Test("the first origin stays, except in another cluster")
    func origin() {
        var script = Script.upgraded()
        script.apply(.feedOrigin(5))
        script.apply(.feedOrigin(6))
        #expect(script.machine.feed.origin == 5)
        script.machine.forgetAdmissions()
        #expect(script.machine.feed.origin == nil)
    }
}
