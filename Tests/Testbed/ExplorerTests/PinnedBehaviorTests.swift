import Explorer
import Testing
import Verification

/// Responses are recomputed, not stored, so an edit of the rules could change the answers of old attempts.
///
/// There is one hash per scenario, from the level's first release. Change them only together with the explorer's
/// events or scenarios, and take the new ones before you touch a rule. `RecordedCommandsTests` has the levels below
/// the floor.
@Suite("the released levels keep their responses and state digests")
struct PinnedBehaviorTests {
    /// By depth.
    private static let level10: [Int: [UInt64]] = [
        3: [
            0x07be_0306_c2ce_7933, 0x5b69_b3f7_4d72_5248, 0x9c5d_e47d_2959_a8d6,
            0xb239_c177_8e1a_5945, 0x5666_8c87_3029_8247, 0xa75e_5744_e76a_340b,
            0x96c5_67dc_cd93_839f, 0xc815_c3cf_6f78_1783, 0xefb8_42f6_a3fa_9e70,
            0x9033_20a5_0f7b_3f1b, 0x5228_7f7d_f49c_e74c, 0x9eae_da52_7a1a_7198,
            0xf85b_4bc9_4b22_97ab, 0x3063_2b89_5cc2_8e4a, 0xcd30_1766_4343_29bc,
            0xc27f_d4b3_4c7d_e0d8, 0xffcd_32bd_33cc_c83b, 0xc831_2a69_0f99_89e9,
            0x713d_ea9a_eee8_81fc, 0xb166_620e_caa9_c153, 0x9157_7d94_e1fb_b5bb,
            0x861d_e9d8_b0ec_b96e, 0x912f_bb86_db16_9a66, 0xfdac_69c8_5a4c_d929,
            0xa789_78e6_0a6c_db15,
        ],
        4: [
            0x40da_8f8e_84b7_47f0, 0x6a4f_658b_7b6d_8cd8, 0xf0b4_5bef_9496_7d76,
            0x6fa5_3449_dbe9_13d9, 0xf619_cf64_ac8a_c720, 0xfc3f_e9ab_867e_11b5,
            0xbbf7_044b_44d2_5e30, 0x295f_c353_c7ea_ed7e, 0x1ec4_9c66_ce6b_b718,
            0x65b9_73e9_c413_ae70, 0x38b4_b87f_f6aa_6f33, 0x555d_d345_9e97_c16e,
            0x1597_14da_627b_d4f1, 0x5ffa_70b2_6c7e_1bda, 0x4faf_83be_aa1b_ed9a,
            0xb834_80ac_56db_4ae0, 0x8f82_a929_b07d_86cc, 0xc617_86b0_ef11_7b3b,
            0x7a6a_a6f2_a6a4_2c7a, 0xfff5_d7b7_77b2_399a, 0x5314_0604_8162_6a88,
            0xf621_d86f_1008_5e3d, 0x2c6f_795f_2392_5711, 0xfe6d_eb43_4007_800d,
            0xb4e2_c731_df74_b1dd,
        ],
        5: [
            0x17b3_0f2b_4d13_1112, 0xf96f_7fd9_8c7e_b5e4, 0x9589_a6c0_0f11_bb62,
            0xa882_4e01_eb92_e4b2, 0x48cd_fc4c_3f24_747f, 0xf1c7_ecbb_30ca_a35b,
            0x92b1_a0ef_4799_ca32, 0xc52b_ddbc_bb88_4461, 0xd2c2_2aab_fee6_3a5b,
            0x9c29_6b79_ca51_e914, 0xcb04_6611_6334_8fc5, 0x32c7_3bc2_abcf_7939,
            0xc3d6_c5c6_e4d3_1ad3, 0xd1d4_2c37_a154_5b5b, 0x0692_248b_5460_d781,
            0x0bf9_8285_4040_0368, 0x90d7_3810_08b7_06b2, 0xe5ab_a84e_94e6_df20,
            0xae3e_f4f5_c1a0_0453, 0xac76_1eb5_d647_f75b, 0x35bc_69e6_53c6_6e4e,
            0x9607_b9b1_3876_6a59, 0x6b7d_c897_8911_8dc4, 0x391f_2a22_da51_f673,
            0x0e58_851d_550a_b603,
        ],
    ]

    /// The hash of each scenario at that level, for the depth of this run; `nil` if the level is not released.
    static func hashes(at level: FeatureLevel) -> [UInt64]? {
        [10: level10][level.number].map { $0[explorationDepth] ?? [] }
    }

    /// `PromiseTests` explores the newest level anyway, so it compares that level's hashes itself.
    @Test(
        "every sequence of events gives the pinned bytes",
        arguments: FeatureLevel.floor.number..<FeatureLevel.newest.number
    )
    func pinned(number: UInt8) {
        let level = FeatureLevel(number)
        let hashes = Scenario.all(at: level).map {
            Exploration($0, depth: explorationDepth, playsHonestPerson: false).hash
        }
        #expect(hashes == Self.hashes(at: level))
    }
}
