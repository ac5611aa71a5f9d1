import Explorer
import Testing
import Verification

/// Responses are recomputed, not stored, so an edit of the rules could change the answers of old attempts.
///
/// The hashes are those of the rules of commit 90838736, and for level 4 of commit defb77a7, one for each scenario.
/// Change them only together with the explorer's events or scenarios, and take the new ones before you touch
/// a rule.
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
        #expect(explore(level, depth: Self.depth) == Self.hashes[level])
    }

    /// Less deep in both builds, because CI has no time for more.
    @Test("every sequence of three events gives the pinned bytes at level 4")
    func pinnedAtLevelFour() {
        let hashes: [UInt64] = [
            0x63de_affa_4f1c_e8fa, 0x1785_d107_5c7b_de97, 0x13e4_26cf_6042_79c3,
            0xc80e_ab4b_c7eb_e2a4, 0x1655_543d_94f4_c374, 0x7bd6_df39_c6ae_8963,
            0x08df_2f9c_4b23_6c23, 0x8140_c260_e9a0_60e0, 0x6176_a449_2117_f15a,
            0x088e_807e_7715_9adc, 0xee14_fc37_f32f_6998, 0xddbd_bc7f_0a39_6e5a,
            0x3c50_57b2_2b2b_c674, 0xc717_dbc7_f2fb_730c, 0x822b_f3fd_40cf_787b,
            0xd294_0c82_47c2_799d, 0x4f58_a3df_df6a_3c4f, 0x1ac9_b04b_7b35_ce40,
            0xb50c_4a34_f230_41bf, 0xe86c_089d_7490_0116, 0x442e_4fea_85fb_1f7d,
            0xdf4e_c72f_f075_4903, 0x2ad6_94d7_a3e7_713a,
        ]
        #expect(explore(.four, depth: 3) == hashes)
    }

    private func explore(_ level: FeatureLevel, depth: Int) -> [UInt64] {
        Scenario.all(at: level).map { Exploration($0, depth: depth, playsHonestPerson: false).hash }
    }
}
