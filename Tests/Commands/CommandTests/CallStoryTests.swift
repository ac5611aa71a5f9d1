import Benchmarks
import Testing

@Suite("which calls count as lost")
struct CallStoryTests {
    private func fault(
        at seconds: Int = 0,
        rings: Int = 1,
        failure: String? = nil,
        _ outcome: String?
    )
        -> String?
    {
        var story = CallStory(attempt: "a", askedAt: .seconds(seconds))
        (story.rings, story.outcome) = (rings, outcome)
        if rings > 0 { story.end = .init(failure: failure, entries: 1, longestWait: .zero) }
        return story.fault
    }

    @Test("a call that rings must ring once, pass, and be delivered as verified")
    func rung() {
        #expect(fault("verified") == nil)
        #expect(fault(rings: 2, "verified") == "rang 2 times")
        #expect(fault(failure: "503", "verified") == "was not verified: 503")
        #expect(fault(nil) == "has no delivered outcome")
        #expect(fault("no_callback") == "was wrongly delivered as no_callback")
    }

    @Test("among flaky services, only a call's own failed request excuses its trouble")
    func flaky() {
        var story = CallStory(attempt: "a", askedAt: .seconds(1))
        story.outcome = "no_callback"
        #expect(story.fault(in: .flaky) == "did not ring, though none of its requests failed")
        (story.rings, story.outcome) = (1, "verified")
        story.end = .init(failure: nil, entries: 2, longestWait: .zero)
        #expect(story.fault(in: .flaky) != nil && story.fault(in: .cut) == nil)
        story.failedRequests = 1
        #expect(story.fault(in: .flaky) == nil)
    }

    @Test("only a dial from the first 10 s may stay silent, and its cause must say so")
    func silent() {
        #expect(fault(at: 9, rings: 0, "not_placed") == nil)
        #expect(fault(at: 9, rings: 0, "no_answer") == "was wrongly delivered as no_answer")
        #expect(fault(at: 10, rings: 0, "not_placed") == "did not ring")
    }
}
