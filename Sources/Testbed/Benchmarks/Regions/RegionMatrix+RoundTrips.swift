package import Relays
package import Replica

extension RegionMatrix {
    package var roundTrips: RoundTrips {
        var trips = RoundTrips(count: count)
        for a in 0..<count {
            for b in 0..<count where a != b {
                trips[a, b] = UInt64((milliseconds[a][b] * 1_000_000).rounded())
            }
        }
        return trips
    }
}
