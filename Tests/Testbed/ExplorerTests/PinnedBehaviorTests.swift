import Explorer
import Testing
import Verification

/// Responses are recomputed, not stored, so an edit of the rules could change the answers of old attempts.
///
/// There is one hash per scenario. They are from commit 90838736, for level 4 from defb77a7, for 5 from 3cfaaefe, for
/// 6 from b8a0e6fc, for 7 from 27d0deb4, for 8 from 7200e7b9, and for 9 from 84aea173. Change them only together with the
/// explorer's events or scenarios, and take the new ones before you touch a rule.
@Suite("the released levels keep their responses and state digests")
struct PinnedBehaviorTests {
    /// By level and depth.
    private static let hashes: [FeatureLevel: [Int: [UInt64]]] = [
        .two: [
            3: [
                0xec47_9041_50a7_e602, 0xa365_a70c_cb29_0fa2, 0x984a_7745_b272_a320,
                0x9b75_5c4d_4d0f_9173, 0xb1c7_3938_512f_56e0, 0xc3f6_e0bf_efd5_6dab,
                0x32a7_a904_afbf_9ffb, 0x76a8_e92e_36c0_08fa,
            ],
            4: [
                0xa0c3_021f_a6d8_4397, 0x2164_2250_1d45_d319, 0x1f40_dd8a_805d_77e6,
                0x7992_395f_0254_715e, 0x0830_d647_bd4e_dde2, 0x05fb_be75_7c33_d644,
                0xa86d_ce52_0b0f_1a5e, 0x9bd9_fb96_36ec_e54f,
            ],
            5: [
                0xfd81_c719_f3bf_ed9a, 0x2c10_5c82_078c_f6e9, 0x0c50_cd51_f4a1_593c,
                0x4bac_bef3_3b81_f3f0, 0x6145_5478_b21e_baf8, 0xb64a_10cd_e1ee_3a57,
                0x55f3_3455_9e75_c03c, 0xc5c6_5cd6_6ab7_b0d8,
            ],
        ],
        .three: [
            3: [
                0xf1e4_5067_3dcc_2c2a, 0x6ff8_ea4b_8ae0_e94b, 0x64f6_2393_9b51_a7d5,
                0x135d_da08_8b0b_2377, 0x9d98_475d_e277_6449, 0x2e06_788d_40ef_5658,
                0xff69_f473_e94d_954c, 0x71e6_ae41_aa98_06e1, 0x62e8_2e3b_6735_e241,
                0x9286_aa8d_9d08_6dcc, 0x95ef_0b63_962b_7603, 0x56d8_b681_2c29_b1a0,
                0x8856_bf96_3872_fcdd, 0x4691_7a8c_9ac6_0c31, 0x0c29_0353_b221_21b2,
                0x8ee7_a159_b852_392a, 0xabdb_94c7_752d_d348,
            ],
            4: [
                0xadc2_8218_acfc_7471, 0x7cda_43af_44c1_3fa5, 0x19e2_6a50_e6fd_472d,
                0x72af_d052_a8b8_0b6c, 0x94ee_2fb0_d893_8195, 0x4df2_2c38_cd34_3623,
                0xf563_19ee_5762_b9f2, 0x2c38_1548_527a_7bcc, 0x2426_ab25_ab3a_c3e3,
                0x9e60_3913_ad8d_36dc, 0x5d98_85d6_eac3_8403, 0x670a_85e3_a764_cf2e,
                0xa11f_c016_0524_08f2, 0xd58d_fd5d_fa12_e735, 0xaacd_070b_f627_b550,
                0xac75_3bc3_653a_1d0e, 0xfcff_0246_27a2_ef0c,
            ],
            5: [
                0x6db5_d68c_2b76_cd7a, 0xd5a0_fda8_4867_061b, 0x03c9_6cde_456b_dddd,
                0x77d6_845c_0048_f49f, 0x30ce_6dbe_9ffa_df94, 0x1fde_bb4a_c27d_00d2,
                0x802d_26e6_191a_b9ac, 0xea7c_f5ba_b806_2a7f, 0x55d1_d271_6b2b_a7b5,
                0x7fd1_0d36_0dfd_7b97, 0x80dd_085d_769a_5c21, 0xf92f_5ea5_d6cc_2fbd,
                0x9730_0714_3d0a_1ee6, 0xd7d2_2914_810e_7f71, 0x3617_7d73_9db4_0c05,
                0xb028_5dcd_6f9e_d346, 0xb3f1_8c55_f964_2960,
            ],
        ],
        .four: [
            3: [
                0x63de_affa_4f1c_e8fa, 0x1785_d107_5c7b_de97, 0x13e4_26cf_6042_79c3,
                0xc80e_ab4b_c7eb_e2a4, 0x1655_543d_94f4_c374, 0x7bd6_df39_c6ae_8963,
                0x08df_2f9c_4b23_6c23, 0x8140_c260_e9a0_60e0, 0x6176_a449_2117_f15a,
                0x088e_807e_7715_9adc, 0xee14_fc37_f32f_6998, 0xddbd_bc7f_0a39_6e5a,
                0x3c50_57b2_2b2b_c674, 0xc717_dbc7_f2fb_730c, 0x822b_f3fd_40cf_787b,
                0xd294_0c82_47c2_799d, 0x4f58_a3df_df6a_3c4f, 0x1ac9_b04b_7b35_ce40,
                0xb50c_4a34_f230_41bf, 0xe86c_089d_7490_0116, 0x442e_4fea_85fb_1f7d,
                0xdf4e_c72f_f075_4903, 0x2ad6_94d7_a3e7_713a,
            ],
            4: [
                0x7a0e_6e6f_3b14_b978, 0x33a8_c32f_f36a_e22c, 0xc8d8_9406_59aa_b28d,
                0x4c0d_e234_0cd0_956a, 0xd68f_1b53_5dab_2a71, 0x2099_588c_5190_63b2,
                0xe20d_d8f3_d8db_752c, 0xd0be_d506_67fc_84e9, 0xa89e_f314_aacd_e367,
                0x3d17_df80_9739_de08, 0x3306_f815_f2e6_0e6d, 0xefbb_5af8_ffed_a544,
                0xb173_3817_e5da_8f32, 0x192c_ec84_a771_d2ab, 0x6917_633f_226e_7383,
                0x135a_7595_4fc5_5bb9, 0xe2c3_254f_c5ec_da5f, 0xff48_c0a6_bbe9_22e0,
                0xe589_e2bb_1cea_ae2f, 0xdb41_4799_dd64_03b0, 0xe34d_ba17_6abb_dbb2,
                0xe382_8118_ce6e_4d69, 0xbacf_20b7_360c_afe7,
            ],
            5: [
                0x9dd3_ee00_e719_d8a9, 0xab56_968f_15f6_94ae, 0x91e1_fa1b_c870_0d08,
                0xd1f4_0273_fbb3_1e93, 0x27f4_4340_7f9e_183c, 0xab85_eafb_101b_53bf,
                0x7a8d_79c7_a9b3_590c, 0x7b31_a40d_d3de_66b3, 0xe330_b50f_dfc1_a6e6,
                0x79ed_921e_1f22_366a, 0x3a6d_9417_3494_d3f0, 0x8231_faa9_e52a_f81e,
                0xa12c_176e_0a30_cb63, 0xf56c_3622_84c9_45c3, 0xe872_57da_89e6_e0a8,
                0x44cf_1a11_01c4_033b, 0x9c35_b2d4_af55_1f63, 0x5cad_51c2_a67e_34e8,
                0x552e_e60f_2eaa_be4a, 0xf758_a834_95ad_8f82, 0x65de_84f9_421a_8e90,
                0xd07b_06de_ceaa_3b8c, 0x3843_4fcd_74ba_1e7f,
            ],
        ],
        .five: [
            3: [
                0xad22_72ee_5078_9564, 0xefe3_5a53_0c53_0408, 0x95d4_6b30_171b_1fab,
                0x2915_9080_b236_4eb7, 0xfecb_13cb_f6d0_55e0, 0x78c9_670b_af2a_5834,
                0xf9d6_9d88_fc1d_4ed3, 0xb2d2_1aad_fbed_49a9, 0xa638_d4e3_41dd_c1d8,
                0x3f66_16af_6948_ec8b, 0x24d5_57df_0258_9a66, 0xf0e3_da3a_bf2e_c43d,
                0x1d7d_2d82_7438_dfbc, 0x9a1e_4b30_f792_731f, 0xae20_ea83_ceef_ee6c,
                0x7912_d0f5_7dfa_5c6c, 0x64b0_e343_f0a5_ea6a, 0x5a93_383e_8a47_6ea4,
                0x054f_75d3_481f_467d, 0x5faf_08e3_9cca_8280, 0x9abe_c3b5_142e_cd7b,
                0x1520_abec_d97d_4ff4, 0xd903_9e8e_090d_7f9a, 0x3e6c_bc67_bd30_b8db,
            ],
            4: [
                0x4fb1_ac05_0943_cb1d, 0xe603_2a3a_bdae_a133, 0x485b_2709_8b73_3d03,
                0xef49_a9e0_60a5_1ae2, 0x776d_73b0_7445_efa7, 0x641a_8f04_56e7_215f,
                0x048e_8016_4a99_9b64, 0x4cec_3879_279f_586a, 0x223f_8b84_ffa4_9bd6,
                0xd467_ec61_9428_6ff7, 0x5859_df91_3464_1743, 0xcab6_7698_f5e9_0e89,
                0x63b3_a640_ea49_ebc8, 0x9e18_542f_5deb_3fa4, 0x48c0_0ca1_e8c3_760a,
                0x4db1_701a_3ca4_6f1f, 0x9f9b_ed72_a519_4612, 0xb066_f9ba_2067_2c0c,
                0x9096_b1b5_676b_3bc2, 0x3349_063a_1435_54e5, 0x3816_8995_ac47_3adf,
                0xd60f_d8ad_9182_f7de, 0x7215_fb5c_0e15_1bff, 0x2106_2781_25e9_5372,
            ],
            5: [
                0xfa6c_7adf_cc24_b1d6, 0x4bf6_6c47_0116_1936, 0xc41d_f54f_f131_31c9,
                0xa477_901e_cea1_4459, 0x0a3f_fc35_a531_64cd, 0xdd2b_20a3_8097_f830,
                0x06cc_28a4_000b_26a2, 0x0c13_782c_e90f_f890, 0x438a_4e7b_a3a6_8cab,
                0xb5bf_4785_4bdb_fe9d, 0x06ac_0c7f_dfdc_5b14, 0xd454_c112_d5b6_193a,
                0x8d88_dcba_d191_ae10, 0xab76_bd16_db07_bbe5, 0x829a_1df1_298e_67ff,
                0xcec1_7dd4_2dde_bf07, 0xe1e6_a8d6_46f5_cb48, 0xcc8a_a610_96b2_6b28,
                0x88f2_1af0_0a25_4c66, 0xc5b7_bf5b_98b6_211f, 0xd98c_8046_ad9f_d6f4,
                0x22f2_a526_be70_fa6b, 0xb31f_7f8d_142f_864d, 0xb790_af9e_e23b_046d,
            ],
        ],
        .six: [
            3: [
                0x2f6e_d71a_9c83_7fc0, 0x96c5_b931_abaa_c466, 0x1df3_196b_9df8_881b,
                0x9078_86a7_ebb4_ffca, 0x1a80_d5e7_ae0b_d174, 0x608e_8d74_ba22_b9cf,
                0x827c_fc02_bc37_d140, 0x11cd_8692_a210_83f6, 0xae43_784e_c06a_4904,
                0x2ba5_3b6b_78dc_5c5f, 0x2bfd_ff54_7e09_044c, 0xc283_f34c_de7f_e423,
                0xa8de_d4c4_1425_c40b, 0x0058_7025_0c52_963b, 0xfefb_c5ea_9ac0_2635,
                0x87cb_450e_e2a9_db2a, 0x7d16_2387_e83c_1b86, 0x34f5_e803_71aa_1a72,
                0x12ed_258b_4b6f_04ba, 0xdf96_02d7_1348_b0a2, 0x287b_6cb3_e0d6_c057,
                0xdbd2_c001_2998_a217, 0xe14e_f6d6_3e65_be7e, 0x8853_cecb_cb5a_0c40,
                0x14fc_a935_f30b_58bc,
            ],
            4: [
                0x2bd7_fc4f_d882_49ce, 0xcea6_5b2d_e025_8e1b, 0xfab2_5bca_c8a8_4b17,
                0xd662_eabe_8291_ba9e, 0x445e_dbc4_e69b_fb4e, 0x3cc6_4e9f_a37d_04f0,
                0x589d_bcef_bde6_76a4, 0x8207_d4dc_ee89_3a70, 0x0b2b_8838_2fb8_5105,
                0x2df0_5c1d_4ad2_08f3, 0x6c03_3bf1_735b_b83a, 0x6802_24e4_085c_32ba,
                0x52ec_c865_ab9b_01b5, 0x415b_a5d8_fab1_0124, 0x20eb_9d0d_d701_c8b1,
                0x8854_e39c_e849_4b2a, 0x374a_153e_f7df_3c64, 0x19b8_7825_3874_c599,
                0x0ad9_6d53_e79e_d45b, 0x6491_d4df_1bc6_9682, 0x547e_bcfc_4d1f_241f,
                0xf892_bc00_0a9b_1cf1, 0x63be_dc10_e58e_6def, 0xc87a_2244_2f7d_ca1d,
                0xed06_e597_c6b9_c435,
            ],
            5: [
                0x34c1_a88b_6f1a_80a5, 0x07c3_c03e_a800_455d, 0x347f_46db_1e62_3ed8,
                0x18bf_690e_82ed_efc5, 0x360b_f398_942e_2be6, 0x0a52_b121_2415_5628,
                0xd981_5882_5f01_6c34, 0x16c3_a671_ecca_c3bd, 0xb617_858a_e97f_20eb,
                0xf39c_db78_1b0a_f0ae, 0xe4ab_43dd_95c0_961b, 0x93fd_fc01_70b7_121a,
                0x0f74_563e_0a61_e225, 0x5e25_9974_32dd_8062, 0xbce5_105a_6d12_82f0,
                0xb88a_03ef_cc24_f85f, 0xe857_8f6e_db30_8adf, 0xcf3a_c871_958b_ad58,
                0x7541_b37b_7378_37c5, 0x9e2b_76c2_8f2f_6dbb, 0x6174_2dce_0b13_77af,
                0xd959_0e27_2e99_30ce, 0x9c01_dbcd_321a_dc9a, 0x10df_c6a7_c517_1810,
                0x44f7_ee6e_1b77_c260,
            ],
        ],
        .seven: [
            3: [
                0x97a6_8826_9391_ae6e, 0x6e64_3257_b693_97b3, 0x1272_3187_773c_bf8f,
                0x1406_1ed8_d0c5_384a, 0x9a1b_89f3_6971_a5e9, 0x8d3b_9e60_d356_9f8f,
                0x5c80_f4d6_dd83_890a, 0x7110_d7c1_af37_b88c, 0x6c1a_f984_0ea5_daf8,
                0x3d8a_f7c5_1cb3_92f9, 0x682c_9d31_7ba3_703e, 0xd05c_3665_2da0_34ef,
                0x9f61_74ff_66b1_b1bb, 0xd758_f6d4_b777_b8a9, 0xdea1_66a0_b2f8_85d6,
                0xc83a_978f_4432_710a, 0x7c0d_1467_2b64_6808, 0xf47a_8d2a_0b8e_3907,
                0x46d9_3350_50dd_b1d9, 0x486f_f2b8_f1ea_6bb7, 0xbf01_881b_cf8f_db17,
                0x3b31_8220_4dcc_1dd6, 0x608f_0291_e888_5898, 0xc4ab_d1d5_b494_c4a9,
                0xce08_cb9b_4b54_8cbd,
            ],
            4: [
                0x139d_8b40_84a7_966a, 0x36bd_a8f9_1842_4201, 0x5f99_9e17_8a92_01b2,
                0xdb13_0acc_e23e_8489, 0xd35b_c011_de3c_d5f1, 0xcbf7_4be1_1947_17d6,
                0xd4e1_7f9f_26d1_c59c, 0xa99d_286c_dd45_7c47, 0x2021_cbaf_6d8b_474b,
                0xab23_cd4c_907b_694b, 0xb4b4_11b0_c315_4171, 0x6f5b_7980_35df_7660,
                0x4e4b_f32b_a2f0_cadb, 0x555d_e8cc_318f_3396, 0x811b_57eb_ba04_9be6,
                0xd8b9_c802_9859_5a46, 0x96ac_5077_703e_39d0, 0x28b1_644d_0fd0_2e12,
                0xa3fd_b4c4_bccd_9535, 0xd8f6_afe8_15d8_2c53, 0x9380_70fa_f1dc_14a0,
                0xb05c_7d80_5134_a623, 0x3f1d_1d1c_df78_5550, 0x53dc_8568_6006_67a3,
                0xa40b_7376_9a94_6863,
            ],
            5: [
                0x2efa_29fd_061a_eff6, 0xd938_1352_b315_1965, 0x7d6e_b1da_d661_4b7c,
                0xd4b3_e2ae_3fcf_95aa, 0x8cd2_6f77_b380_ffe9, 0x189f_bfd4_aa70_13af,
                0xc054_89c6_ea95_8071, 0xf7b1_abff_8dcc_6235, 0xa028_bc81_9bc7_85c3,
                0x21d8_c0c3_851a_b6b6, 0xd0af_4dde_4330_983f, 0x276b_cc47_be01_54d8,
                0x8db3_a735_ace5_18ee, 0x00f9_f5e0_2997_911e, 0x2d1f_afe7_2c3d_9cd1,
                0x442c_c1b0_913c_f5e9, 0xa2f3_6f11_0083_f276, 0x9b70_4481_454d_1f74,
                0xe214_6c21_d683_c332, 0x5af6_c892_70ed_5a65, 0x4769_1d00_404c_806b,
                0x9edd_9f4c_fae8_d30f, 0x1368_b07a_30db_2150, 0x69fe_b480_9e4d_3b91,
                0x9d29_ac90_10f8_5c69,
            ],
        ],
        .eight: [
            3: [
                0x5f5d_c018_031d_10d1, 0xce49_0f53_fc3a_2a0b, 0x157e_9a59_ab95_5412,
                0xebff_826e_fb82_9b14, 0x8eb3_c407_b108_c1ec, 0x6b1d_a2fc_1811_06ab,
                0xfe95_0159_e430_8704, 0xb0c6_994b_f0dc_5378, 0xec50_1084_2a33_5f13,
                0x975d_8b48_efca_acec, 0x770f_8fe3_be8a_b27c, 0x8c35_dffa_6ad9_6746,
                0x4efa_0b88_b142_a259, 0xed75_467a_848a_2c5e, 0xdd99_c9dd_5151_658c,
                0x4d57_33f0_f20d_ad11, 0x675c_09d4_7934_dba2, 0x2cb5_c927_1872_98bb,
                0xdc9a_487c_5fe2_126a, 0x379a_4dbc_dc3b_df99, 0x7418_ee63_92e5_ae11,
                0xda10_c284_b1ff_e35e, 0xb403_45c1_d0b3_c78a, 0xcf12_39e7_61b3_3791,
                0x4fb8_16ed_d616_2f95,
            ],
            4: [
                0x297c_532c_4b51_e71b, 0x8490_a3a3_6e3f_3cca, 0xbae9_7666_cde5_48ef,
                0x8f18_3a90_d041_3696, 0x9067_b38d_4f79_cad8, 0x5fb4_eff8_a32b_1b76,
                0xa801_66ed_3533_26fc, 0x9f7e_841f_f484_050c, 0x4076_e4ed_6ed3_0d20,
                0x91f5_8360_7667_114f, 0x099b_a51a_ea19_c649, 0xd11c_ad71_cecf_53e0,
                0xa330_cb52_50d6_613d, 0x700c_7fb4_8140_f734, 0x3da9_ebd8_5152_93d5,
                0x59db_1d63_4e6b_63a0, 0xe410_4c91_3add_68a2, 0xc742_1a4e_b919_35e1,
                0x66c8_7ace_1ade_4e60, 0xb6eb_5ade_6937_e7b1, 0xbe25_3e8a_7b42_a712,
                0x5be5_b11d_3fda_c024, 0x35ef_b226_e60a_1425, 0x3122_6e02_0784_0ee8,
                0xd15f_4e55_a3a9_e310,
            ],
            5: [
                0x34b1_5f35_1eab_2e72, 0xde94_6176_a1a9_8e9d, 0x2ed8_aeed_b947_826f,
                0x16cc_861b_ef87_5921, 0x3cae_f287_d501_d002, 0x06da_05f0_e9ef_8159,
                0x7a78_aa91_20c6_cb1f, 0xf9ae_1c2b_4280_2917, 0xc0ef_d0f4_cd1c_a2a8,
                0xc68b_e806_64c3_5e21, 0x069d_9361_683d_8fa1, 0xb02f_eec9_0a35_5435,
                0xca6c_0624_4ae3_4217, 0xfef3_d3e9_2df4_80b2, 0x1f18_e5b2_e745_cee0,
                0xc645_84ca_45de_a9d0, 0x1120_2e17_6c69_1a03, 0x8b39_561d_104c_abdd,
                0x607d_00eb_c708_bccc, 0xd13f_8016_b2dc_1d06, 0x1967_6bff_394a_3896,
                0xb1af_fe18_85bb_871c, 0x7b52_273a_4828_a3e2, 0x980f_aecd_4e2d_0ae2,
                0x92e2_15a0_2762_e932,
            ],
        ],
        .nine: [
            3: [
                0xf478_a971_6cd4_141f, 0x038b_e753_6281_c6c2, 0xfac9_3c03_22e2_2be6,
                0xcaf2_6107_7faa_df1c, 0x5533_b122_80bf_2ba1, 0x7937_a92a_4ce4_0743,
                0xb305_be3d_7de1_854e, 0x3bd2_eeb5_c43c_fbfa, 0xbe52_8805_3a1e_babf,
                0xf0c4_48e6_f986_59c6, 0xf993_d07b_3fd8_94e8, 0xd108_4e54_dffe_50b0,
                0x0162_36f7_1bbd_5f05, 0xb719_dfb3_9ae3_eada, 0x99f9_96f4_2f90_cfb6,
                0xce5c_a3ac_87bc_543d, 0x810c_16b7_a8c7_b0e0, 0xd0da_3382_ed52_8215,
                0x6a95_e940_a0a4_62d5, 0x4c8c_4737_3d27_35b5, 0x33ee_3fff_c1a9_9fc8,
                0xeb8d_b9ab_f328_a821, 0x40a9_f998_0f9e_4bd1, 0x0659_87fa_c110_1202,
                0x559d_5578_1648_644e,
            ],
            4: [
                0x7f0c_ebbe_6b07_a7e3, 0x7246_84c9_6c03_6984, 0x31f0_0c9f_2516_a44a,
                0xacaf_0ce7_ae68_6695, 0x79f3_2ddb_4005_d4e3, 0x2297_47d9_b752_b598,
                0x0adc_f43f_66b2_afd0, 0xe5aa_4908_7aa0_d697, 0xae14_2d9b_31b9_7902,
                0xc0f6_7f5c_98cc_5a5f, 0xea0d_4381_1ba1_934b, 0xbcf8_ce5e_8f04_3cd2,
                0x2bd7_fbc3_b436_90c1, 0xe612_3aeb_17aa_3424, 0xa159_7c02_17e2_ce84,
                0xbd09_1d96_30fe_0d9f, 0x675c_5f4a_abe8_6e73, 0x8bf8_8d2e_da55_e9c0,
                0xb474_8783_0341_ae54, 0x8077_3f02_8813_4adb, 0x1764_51b2_1c94_b021,
                0x5e54_58d0_67b0_e145, 0x20bd_df98_c4fe_1012, 0x61ee_b131_c62e_cbc5,
                0xe368_fbf1_9ca9_652d,
            ],
            5: [
                0xcec5_f9f1_14d3_a70d, 0x6d84_803b_2d73_775d, 0x4e13_0de1_e65c_d803,
                0xf229_e974_1524_fb9a, 0x778c_ebe1_1d8d_4cf5, 0x97b7_390d_fcdb_8f32,
                0x856b_7e1a_564e_ea32, 0x5c35_3353_8a5c_e3a3, 0xad02_3bd9_0ca6_321c,
                0x21be_7e0d_2c29_06f1, 0xdb23_8ee6_d8b4_366f, 0xc109_dc3a_63f7_8f43,
                0x50ae_8877_3983_9539, 0x5de1_238b_efdb_e4fe, 0xcec0_8363_0a74_a117,
                0x8ee5_7196_b754_486d, 0xb8fb_9371_d99d_96dc, 0x02c4_6846_1d84_cbf2,
                0x3082_3413_d9b4_28f3, 0x1e54_04b3_bcd0_ac81, 0x53d2_a489_db5f_bd50,
                0x44f1_df1b_8743_f3ed, 0x14ea_8aef_51ca_f34c, 0xf952_4a7a_d4aa_657f,
                0x6cf1_1f7f_31e2_05df,
            ],
        ],
    ]

    @Test(
        "every sequence of events gives the pinned bytes",
        arguments: hashes.keys.sorted()
    )
    func pinned(level: FeatureLevel) {
        // Older levels share most rules with the last one, so only `Tests/run --deep` goes further in them.
        let goesDeep = level == Self.hashes.keys.max() || explorationDepth >= 5
        for depth in 3...(goesDeep ? explorationDepth : 3) {
            let hashes = Scenario.all(at: level).map {
                Exploration($0, depth: depth, playsHonestPerson: false).hash
            }
            #expect(hashes == Self.hashes[level]?[depth], "at depth \(depth)")
        }
    }
}
