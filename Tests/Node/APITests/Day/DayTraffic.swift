@testable import TestSupport
@testable import VirtualNodes

/// Draws who comes when, and plays the carrier and the checker for them.
final class DayTraffic {
    enum Period: CaseIterable { case steady, batch, night }

    private(set) var people: [Person] = []
    private(set) var isOver = false
    /// False once a real incident is played.
    var isOrdinary = true
    /// The flows that the teams use today.
    private(set) var flows: [DayFlow]
    private unowned let day: Day
    private let habits: [Person.Habit]

    init(_ day: Day) {
        self.day = day
        flows = day.some(of: DaySettings().flows)
        habits = day.some(of: Person.Habit.allCases)
    }

    func start() {
        day.cluster.carriers[0].handle = { [unowned self] dial in
            let fields = dial.fields
            guard let number = fields["Url"]?.part(after: "/va_", before: "?").flatMap({ Int($0) })
            else { return }
            dial.answer(201, #"{"sid":"\#(people[number].callID)"}"#)
            people[number].ring(fields)
        }
        day.cluster.checker.service.handle = { $0.answer(right: $0.digits == Person.pin) }
        play(day.shuffled([.steady, .steady] + day.some(of: Period.allCases)))
    }

    /// A team uses the flow from now on, wherever a node has it, and may begin with a backlog.
    func begin(using flow: DayFlow) throws {
        flows.append(flow)
        if day.chance(percent: 50) { try batch(in: flow) }
    }

    func add(_ flow: DayFlow, _ habit: Person.Habit, isDialled: Bool) throws {
        if isOrdinary, day.admin.nodes(with: flow).isEmpty { return }
        let person = Person(day, number: people.count, flow, habit, isDialled: isDialled)
        people.append(person)
        try person.arrive()
    }

    private func play(_ periods: [Period]) {
        guard let period = periods.first else { return isOver = true }
        day.note("the traffic is \(period)")
        day.count(period)
        let length = day.seconds(90...180)
        switch period {
        case .steady: stream(for: length, meanGap: day.pick([1, 2, 4]))
        case .night: stream(for: length, meanGap: 100)
        case .batch: day.agenda.after(0) { [unowned self] in try batch(in: day.pick(flows)) }
        }
        day.agenda.after(length) { [unowned self] in play(Array(periods.dropFirst())) }
    }

    private func stream(for length: Double, meanGap: Double) {
        for _ in 0..<Int(length / meanGap) {
            day.agenda.after(day.seconds(0...length)) { [unowned self] in
                let flow = day.pick(flows)
                try add(flow, habit(in: flow), isDialled: day.chance(percent: 50))
            }
        }
    }

    /// A team asks many customers at once, and some of them do not react.
    private func batch(in flow: DayFlow) throws {
        let isDialled = day.chance(percent: 50)
        for _ in 0..<day.pick([30, 60, 100]) {
            let habit = day.chance(percent: 15) ? .doesNotAnswer : habit(in: flow)
            // A team has its customers' numbers on file.
            try add(flow, habit == .mistypesNumber ? .passes : habit, isDialled: isDialled)
        }
    }

    private func habit(in flow: DayFlow) -> Person.Habit {
        let fitting = habits.filter { $0.fits(flow) }
        return fitting.isEmpty || day.chance(percent: 60) ? .passes : day.pick(fitting)
    }
}
