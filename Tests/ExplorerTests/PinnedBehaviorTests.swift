import Explorer
import Testing
import Verification

/// Responses are recomputed, not stored, so an edit of the rules could change the answers of old attempts.
///
/// The hashes are those of the rules of commit 90838736, one for each scenario. Change them only together with the
/// explorer's events or scenarios, and take the new ones before you touch a rule.
@Suite("the released levels keep their responses and state digests")
struct PinnedBehaviorTests {
    #if DEBUG
    private static let depth = 4
    private static let hashes: [FeatureLevel: [UInt64]] = [
        .two: [
            0xa0c3_021f_a6d8_4397, 0x2164_2250_1d45_d319, 0x1f40_dd8a_805d_77e6,
            0x7992_395f_0254_715e, 0x0830_d647_bd4e_dde2, 0x05fb_be75_7c33_d644,
            0xa86d_ce52_0b0f_1a5e, 0x9bd9_fb96_36ec_e54f,
        ],
        .three: [
            0xadc2_8218_acfc_7471, 0x7cda_43af_44c1_3fa5, 0x19e2_6a50_e6fd_472d,
            0x72af_d052_a8b8_0b6c, 0x94ee_2fb0_d893_8195, 0x4df2_2c38_cd34_3623,
            0xf563_19ee_5762_b9f2, 0x2c38_1548_527a_7bcc, 0x2426_ab25_ab3a_c3e3,
            0x9e60_3913_ad8d_36dc, 0x5d98_85d6_eac3_8403, 0x670a_85e3_a764_cf2e,
            0xa11f_c016_0524_08f2, 0xd58d_fd5d_fa12_e735, 0xaacd_070b_f627_b550,
            0xac75_3bc3_653a_1d0e, 0xfcff_0246_27a2_ef0c,
        ],
    ]
    #else
    private static let depth = 5
    private static let hashes: [FeatureLevel: [UInt64]] = [
        .two: [
            0xfd81_c719_f3bf_ed9a, 0x2c10_5c82_078c_f6e9, 0x0c50_cd51_f4a1_593c,
            0x4bac_bef3_3b81_f3f0, 0x6145_5478_b21e_baf8, 0xb64a_10cd_e1ee_3a57,
            0x55f3_3455_9e75_c03c, 0xc5c6_5cd6_6ab7_b0d8,
        ],
        .three: [
            0x6db5_d68c_2b76_cd7a, 0xd5a0_fda8_4867_061b, 0x03c9_6cde_456b_dddd,
            0x77d6_845c_0048_f49f, 0x30ce_6dbe_9ffa_df94, 0x1fde_bb4a_c27d_00d2,
            0x802d_26e6_191a_b9ac, 0xea7c_f5ba_b806_2a7f, 0x55d1_d271_6b2b_a7b5,
            0x7fd1_0d36_0dfd_7b97, 0x80dd_085d_769a_5c21, 0xf92f_5ea5_d6cc_2fbd,
            0x9730_0714_3d0a_1ee6, 0xd7d2_2914_810e_7f71, 0x3617_7d73_9db4_0c05,
            0xb028_5dcd_6f9e_d346, 0xb3f1_8c55_f964_2960,
        ],
    ]
    #endif

    @Test("every sequence of events gives the pinned bytes", arguments: [FeatureLevel.two, .three])
    func pinned(level: FeatureLevel) {
        let found = Scenario.all(at: level).map {
            Exploration($0, depth: Self.depth, playsHonestPerson: false).hash
        }
        #expect(found == Self.hashes[level])
    }
}
