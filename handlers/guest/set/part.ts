import type { Fact } from '../../../src/core/chat/card.ts';
import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { GuestSettings } from '../../../src/core/cluster/guest-settings.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import type { PlanDanger, PlannedStep } from '../../../src/core/plans/plan.ts';
import type { GuestConfig } from '../../../src/core/pve/guest-config.ts';
import type { SettingChange } from '../settings/row.ts';

/** Each option of `set` is planned by itself. One whose value the guest has already gives no part. */

export type SetIntent = {
  readonly node: string;
  /** Only what changes is there. An empty text stands for none. */
  readonly tags?: { readonly added: string[]; readonly removed: string[] };
  readonly notes?: { readonly text: string; readonly appends: boolean };
  /** The row `onboot` has this field of its own, so that approvals of earlier versions still count. */
  readonly onboot?: boolean;
  /** With `waits`, the running guest is expected to get it only at its next start. */
  readonly settings?: readonly (SettingChange & { readonly waits: boolean })[];
  readonly docker?: { readonly isAllowed: boolean; readonly waits: boolean };
  readonly pool?: { readonly from: string; readonly to: string };
  /** These have the keys of `ct create`, by which the checks of addresses find what was approved. */
  readonly address?: string;
  readonly address6?: string;
  readonly addresses?: { readonly from: string; readonly to: string };
  /** The sites of the proxy that lead to the old address. */
  readonly sites?: { readonly domain: string; readonly port: number }[];
};

export interface SetPart {
  readonly intent: Omit<SetIntent, 'node'>;
  readonly step: PlannedStep;
  readonly risks?: readonly PlanDanger[];
  readonly observations?: readonly Fact[];
  readonly reserves?: readonly string[];
}

export interface SetScene {
  readonly guest: GuestDetail;
  readonly settings: GuestSettings;
  /** The settings with which the guest starts next. */
  readonly config: GuestConfig;
  /** The key of the network card that the options are about. */
  readonly card: string;
  readonly context: PlanContext<SetIntent>;
}
