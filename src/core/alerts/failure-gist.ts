export const UNREACHABLE = /connect|timed? ?out|no route|unreachable|dns error/i;
export const NO_SPACE = /no space left|ENOSPC|quota exceeded/i;

/** Returns what stays the same while a job fails for one reason. Addresses, chunks and times change from run to run. */
export function gistOfFailure(reason: string): string {
  if (NO_SPACE.test(reason)) return 'full';
  if (UNREACHABLE.test(reason)) return 'unreachable';
  const words = reason.toLowerCase().split(/\s+/);
  return words.filter((word) => !/[\d/]/.test(word)).join(' ');
}
