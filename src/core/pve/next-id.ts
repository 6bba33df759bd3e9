/**
 * Says which rule of the datacenter option `next-id` has refused a number, if one has. Such a refusal does not mean
 * that a guest has the number (PVE 9.3, source).
 */
export function brokenNextIdRule(message = ''): 'too-low' | 'too-high' | 'used-before' | undefined {
  if (/guest ID \d+ is below the lower boundary/.test(message)) return 'too-low';
  if (/guest ID \d+ is not below the upper boundary/.test(message)) return 'too-high';
  return /guest ID \d+ was used before/.test(message) ? 'used-before' : undefined;
}
