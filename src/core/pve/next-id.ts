/**
 * Says which rule of the datacenter option `next-id` has refused a number, if one has. Such a refusal does not mean
 * that a guest has the number (PVE 9.3, source).
 */
export function brokenNextIdRule(message = ''): 'too-low' | 'too-high' | 'used-before' | undefined {
  if (/guest ID \d+ is below the lower boundary/.test(message)) return 'too-low';
  if (/guest ID \d+ is not below the upper boundary/.test(message)) return 'too-high';
  return /guest ID \d+ was used before/.test(message) ? 'used-before' : undefined;
}

/** The datacenter option `next-id`, where it has `enforce`. `upper` itself is outside the range. */
export interface NextIdRule {
  readonly lower: number;
  readonly upper: number;
  readonly isUnique: boolean;
}

/** Once its config is set aside, a guest's own number counts as a new one, also for root (PVE 9.3, run). */
export function whyNumberIsRefused(vmid: number, rule: NextIdRule | undefined): string | undefined {
  if (!rule) return undefined;
  const refuses = `Proxmox restores no guest under the number ${vmid}, since the datacenter option next-id enforces`;
  if (vmid < rule.lower || vmid >= rule.upper) return `${refuses} the range ${rule.lower} to ${rule.upper - 1}`;
  return rule.isUnique ? `${refuses} that each number is used only once (unique)` : undefined;
}
