export function recordingClock() {
  const clock = {
    at: Date.UTC(2027, 0, 13),
    waitedMs: 0,
    now: () => clock.at,
    async wait(ms: number) {
      clock.at += ms;
      clock.waitedMs += ms;
    },
  };
  return clock;
}
