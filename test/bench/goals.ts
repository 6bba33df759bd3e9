/** What Bascule aims at. A ratio compares it with the bare library, measured in the same run. */
export const GOALS = {
  /** This is the ratio of the median times until a command is acknowledged. */
  acknowledgementRatio: 1.3,
  /** Nothing may keep the process from answering for longer, even at 500 nodes. */
  longestBlockMs: 160,
  /** This is the ratio of `quorum` to one call of the API. */
  quorumRatio: 1.4,
  /** A card comes within this time while an unrelated node or storage hangs. `recover` may take this much longer. */
  cardWhileHangingMs: 3_000,
  /** These two compare the package on Slack with a bare Bolt. */
  startRatio: 3.5,
  memoryRatio: 1.75,
  /** Each call over SSH leaves lines in the journal of a calm node. */
  sshCallsADay: 1500,
  /** This is the ratio of a command's calls among ten times the guests. */
  callsAmongTenfoldRatio: 2,
  /** This is the ratio of the times to plan the recovery of 100 guests and of ten. */
  tenfoldRecoveryRatio: 3,
  /** Guests are down for so many simulated seconds: in an overwrite, and in a recovery from its approval on. */
  downtimeSeconds: { overwrite: 125, sixthGuest: 30 },
  /** A recovery from backups takes at most so many times as long as its restores, four at a time. */
  recoveryToRestoresRatio: 1.1,
  /** The card of one of the five jobs waits for so many calls of the node program, one after the other. */
  callsInARow: 2,
  /** One of the five jobs starts `qm`, `pct` and `pvesh` so many times together. Each start loads all of Proxmox. */
  toolStarts: { plan: 2, run: 6 },
} as const;
