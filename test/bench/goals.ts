/** What Bascule aims at. A ratio compares it with the bare library, measured in the same run. */
export const GOALS = {
  /** This is the ratio of the median times until a command is acknowledged. */
  acknowledgementRatio: 1.3,
  /** Nothing may keep the process from answering for longer, even at 500 nodes. */
  longestBlockMs: 100,
  /** These two compare the package on Slack with a bare Bolt. */
  startRatio: 3,
  memoryRatio: 1.5,
} as const;
