/** For bots that programs talk to: these type faster than people, and what is bounded for people is tested elsewhere. */
export const UNLIMITED = { commands: 1e6, clicks: 1e6, completions: 1e6, changesPerGuest: 1e6, waiting: 1e6 };
