import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import { type GuestSettings, settingAtNextStart } from '../../../src/core/cluster/guest-settings.ts';
import { type SizeSettings, settingsStep } from '../../../src/core/operations/guest/settings.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import type { Breach } from '../breaches/of-guest.ts';

/** The step sets what the rules say. All values are absolute and take effect at once, so a repeat changes nothing. */
export function fixSettingsStep(guest: GuestDetail, breaches: readonly Breach[], settings: GuestSettings): PlannedStep {
  const values = breaches.flatMap(({ set }) => set ?? []);
  const after: SizeSettings = Object.fromEntries(values.map(({ key, value }) => [key, value]));
  const before: SizeSettings = Object.fromEntries(
    values.map(({ key }) => {
      const old = settingAtNextStart(settings, key);
      return [key, old === undefined ? null : Number(old)];
    }),
  );
  // Nothing of it waits for a restart, so there is nothing to wait for either.
  const { settle: _settle, ...step } = settingsStep('sizes', guest, after, before);
  return {
    ...step,
    name: `settings-${guest.vmid}`,
    says: `Setting ${values.map(({ key }) => key).join(', ')} of ${guestLabel(guest)}`,
  };
}
