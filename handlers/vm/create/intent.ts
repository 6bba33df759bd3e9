import type { CtCreateIntent, NetworkIntent, RedundancyIntent, SetupScriptIntent } from '../../ct/create/intent.ts';
import type { SettingChange } from '../../guest/settings/row.ts';

/** Everything that people approve of a new VM. It is stored with the plan, so its names stay. */
export type VmCreateIntent = NetworkIntent &
  RedundancyIntent &
  Pick<CtCreateIntent, 'through' | 'backupJob'> & {
    readonly node: string;
    readonly vmid: number;
    readonly hostname: string;
    readonly source: ImageIntent | TemplateIntent;
    readonly storage: string;
    readonly diskGiB: number;
    readonly cores: number;
    readonly memoryMiB: number;
    readonly onboot: boolean;
    readonly protection: boolean;
    readonly tags: readonly string[];
    readonly pool: string | null;
    readonly start: boolean;
    readonly upgrade: boolean;
    readonly setup?: SetupScriptIntent;
    /** The rows of the table of settings that differ from what the VM would have without them. */
    readonly settings?: readonly SettingChange[];
    readonly mac: string;
    readonly owner: { readonly id: string; readonly user: string; readonly keys: readonly string[] };
    /** The site has a jump host, which this plan does not open. */
    readonly hasJumpHost: boolean;
  };

type ImageIntent = { readonly kind: 'image'; readonly name: string; readonly url: string; readonly checksum: string };

/** `digest` is that of its configuration, so a template that was changed needs a new approval. */
type TemplateIntent = {
  readonly kind: 'template';
  readonly name: string;
  readonly vmid: number;
  readonly digest: string;
};
