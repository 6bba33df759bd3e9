import type { SimulatedPveVersion } from '../../adapters/simulator/cluster/types.ts';
import { DEFAULT_PVE } from '../../adapters/simulator/cluster/versions.ts';
import { fail } from '../core/failure.ts';
import type { InitValues } from './init/flags.ts';

export interface CliOption {
  /** This must follow the option, such as `FILE`. Without it the option stands alone. */
  readonly value?: string;
  readonly says: string;
  /** The option may be given several times. */
  readonly many?: true;
}

/** What was typed after each option. A verb gets only those that it takes (verbs.ts). */
export interface OptionValues extends InitValues {
  readonly config: string;
  readonly port?: string;
  readonly site?: string;
  readonly pve?: string;
  readonly health?: string;
  readonly person?: string;
  readonly tag?: readonly string[];
  readonly pool?: string;
  readonly protected?: boolean;
  readonly cores?: string;
  readonly memory?: string;
  readonly disk?: string;
  readonly channel?: string;
  readonly script?: boolean;
  readonly installer?: boolean;
  readonly program?: boolean;
  readonly json?: boolean;
  readonly ansible?: string;
  readonly 'public-key'?: string;
  readonly vmids?: string;
  readonly allow?: boolean;
  readonly verbs?: string;
  readonly vms?: string;
  readonly privileged?: string;
  readonly restrict?: boolean;
  readonly binds?: string;
  readonly from?: string;
  readonly for?: readonly string[];
  readonly file?: string;
  readonly anchor?: string;
  readonly head?: readonly string[];
  readonly since?: string;
  readonly until?: string;
  readonly action?: string;
  readonly vmid?: string;
  readonly node?: string;
  readonly storage?: string;
  readonly 'backup-storage'?: string;
  readonly template?: string;
  readonly report?: string;
  readonly 'dry-run'?: boolean;
  readonly 'keep-access'?: boolean;
  readonly demo?: boolean;
  readonly all?: boolean;
  readonly last?: boolean;
  readonly list?: boolean;
  readonly remove?: boolean;
}

/** Returns a port from 0 to 65535, or undefined if the option was not given. */
export function readPortOption(text: string | undefined, name: string): number | undefined {
  if (text === undefined) return undefined;
  const port = Number(text);
  if (/^\d{1,5}$/.test(text) && port <= 65_535) return port;
  return fail('bad-input', {
    what: 'Nothing was started',
    why: `${name} ${text} is not a port`,
    next: `use a number from 0 to 65535, for example ${name} 8080`,
  });
}

export function readPveOption(text: string | undefined): SimulatedPveVersion {
  if (text === undefined) return DEFAULT_PVE;
  if (text === '8.4' || text === '9.2' || text === '9.3') return text;
  return fail('bad-input', {
    what: 'Nothing was done',
    why: `--pve ${text} is not a supported version of Proxmox VE`,
    next: 'use --pve 8.4, 9.2 or 9.3',
  });
}
