/** An example for `main.slow.test.ts`. Its test has holes on purpose. */
export function mayDelete(others: readonly { isSound: boolean }[], isProtected: boolean): boolean {
  return !isProtected && others.some((other) => other.isSound);
}

export function daysUntilSunday(weekday: number): number {
  for (let days = 0; ; days++) if ((weekday + days) % 7 === 0) return days;
}
