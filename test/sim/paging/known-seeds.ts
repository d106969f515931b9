/**
 * Generated stories that meet a case in `docs/contributing/known-faults.md`, with their violations.
 * No story loses a page. Any other result
 * fails, so remove a seed when its fault is fixed.
 */

export const KNOWN_SEEDS = {
  335: [
    "escalateAcrossRelapses: ben lacks bravo at 190.3",
    "escalateAlert: ben lacks bravo at 190.3",
  ],
  685: [
    "recoverOnce: anna needs no recovery of alpha at 1969.0",
    "recoverOnce: ben needs no recovery of alpha at 1969.0",
  ],
  1065: [
    "recoverOnce: ben needs no recovery of alpha at 299.0",
    "countAllAlerts: ben was told of only 1 of alpha,bravo at 185.3",
  ],
  1195: ["recoverOnce: ben needs no recovery of alpha at 1232.6"],
  1216: ["stopRingingWhenAcknowledged: direct rings for alpha at 38.0"],
  1325: [
    "recoverOnce: ben needs no recovery of alpha at 1714.6",
    "recoverOnce: chris needs no recovery of alpha at 1714.6",
    "recoverOnce: pagerduty needs no recovery of alpha at 1714.0",
  ],
  2044: ["recoverOnce: direct needs no recovery of alpha at 1685.0"],
  2321: ["pageOnce: ben was paged again for alpha,bravo at 917.4"],
};

/** The same for the stories of a delayed rota. */
export const KNOWN_DELAYED_SEEDS = {
  181: ["pageOnce: chris was paged again for alpha at 1055.4"],
};
