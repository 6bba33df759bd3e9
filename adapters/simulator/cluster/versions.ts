import type { SimulatedApiVersion, SimulatedPveVersion } from './types.ts';

/** What new users install. The simulator, the demo and the tests' worlds start as this release. */
export const DEFAULT_PVE = '9.3' satisfies SimulatedPveVersion;

/** 9.3 is simulated from its source as 9.2 with additions, which each ask {@link runsPve93}. */
export const apiVersionOf = (pve: SimulatedPveVersion): SimulatedApiVersion => (pve === '9.3' ? '9.2' : pve);

/** Whether a node runs Proxmox VE 9.3 or later. Routes ask it of `call.node`, which serves the call. */
export const runsPve93 = (node: { readonly pve: SimulatedPveVersion }): boolean => node.pve === '9.3';

/** Whether a node has the rights and words of November 2026, which 9.2 gets with its updates (source). */
export const hasNewestRules = (world: { readonly asRecorded: boolean }, node: { readonly pve: SimulatedPveVersion }) =>
  runsPve93(node) || (node.pve === '9.2' && !world.asRecorded);

/** What `/version` answers. Nothing was recorded from 9.3, so its patch level and repoid are invented. */
export const PVE_VERSION_ROWS = {
  '8.4': { release: '8.4', repoid: '2606ac850d46da29', version: '8.4.21' },
  '9.2': { release: '9.2', repoid: '14a22df3', version: '9.2.11' },
  '9.3': { release: '9.3', repoid: '93000001', version: '9.3.1' },
};
