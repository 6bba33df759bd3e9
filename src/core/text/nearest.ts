import { distance } from 'fastest-levenshtein';

/** The candidate close enough to be meant: at most a third of its letters differ. */
export function nearest(typed: string, candidates: readonly string[]): string | undefined {
  let best: string | undefined;
  let least = Number.POSITIVE_INFINITY;
  for (const candidate of candidates) {
    const most = Math.max(1, Math.floor(candidate.length / 3));
    if (Math.abs(typed.length - candidate.length) > most) continue;
    const d = typos(typed, candidate);
    if (d < least && d <= most) {
      best = candidate;
      least = d;
    }
  }
  return best;
}

/** Wrong, missing and extra letters; two neighbours that changed places are one typo. */
function typos(typed: string, candidate: string): number {
  const swapped = [...typed.slice(1)].map((_, n) =>
    distance(`${typed.slice(0, n)}${typed.charAt(n + 1)}${typed.charAt(n)}${typed.slice(n + 2)}`, candidate),
  );
  return Math.min(distance(typed, candidate), ...swapped.map((one) => one + 1));
}
