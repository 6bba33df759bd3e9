import { distance } from 'fastest-levenshtein';

/** Finds the candidate that was probably meant. At most a third of its letters may differ. */
export function findClosestMatch(typed: string, candidates: readonly string[]): string | undefined {
  let best: string | undefined;
  let fewestTypos = Number.POSITIVE_INFINITY;
  for (const candidate of candidates) {
    const allowed = Math.max(1, Math.floor(candidate.length / 3));
    if (Math.abs(typed.length - candidate.length) > allowed) continue;
    const typos = countTypos(typed, candidate);
    if (typos < fewestTypos && typos <= allowed) {
      best = candidate;
      fewestTypos = typos;
    }
  }
  return best;
}

/** Counts wrong, missing and extra letters. Two neighbours that changed places are one typo. */
export function countTypos(typed: string, candidate: string): number {
  const withOneSwap = [...typed.slice(1)].map((_, index) => 1 + distance(swapWithNext(typed, index), candidate));
  return Math.min(distance(typed, candidate), ...withOneSwap);
}

function swapWithNext(text: string, index: number): string {
  return `${text.slice(0, index)}${text.charAt(index + 1)}${text.charAt(index)}${text.slice(index + 2)}`;
}
