import Testing
import Verification

@Suite("lookups in the index file")
struct IndexLookupTests {
    /// A large table is released over many iterations, so requests come in between.
    @Test("a hash that was looked up just before its record was released is looked up again")
    func releasedAfterLookup() {
        var machine = StateMachine()
        let id = Script.id(1)
        let hash = machine.hash(id)
        machine.adopt(
            RecordPlace(hash: hash, location: RecordLocation(run: 1, offset: 64, length: 64))
        )
        machine.useIndexFiles([HashFilter(size: 0)])
        machine.finishLookup(of: hash)
        machine.releasePlaces(part: 0) { _ in true }
        var places: [RecordPlace] = []
        machine.unloaded(id, into: &places)
        #expect(places == [.lookup(hash)])
    }
}
