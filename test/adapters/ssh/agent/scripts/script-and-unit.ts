import { hash } from 'node:crypto';
import { allowing, type Call, FOLDER, type Given } from '../scenario.ts';

export const [vmid, run, script] = [103, 'run-1', '#!/bin/sh\ntrue\n'];
const TIDY = { name: 'tidy', sha256: hash('sha256', script), guests: ['103'], seconds: 60 };
const UNITS = { guests: ['103'], restart: ['nginx'], log: ['nginx'] };
export const listing = (...entries: object[]): Given =>
  allowing({ siteScripts: entries.map((entry) => ({ ...TIDY, ...entry })) });

export const SCRIPT_AND_UNIT: Given = {
  ...allowing({ siteScripts: [TIDY], units: [UNITS], vms: [102] }),
  'tools/lxc-attach': ': > $NODE/script-ran; echo "bascule exit 0 0"',
  'nodestate/runs': FOLDER,
};

export const onNode = { run, name: 'tidy', script, values: [], seconds: 60 };
export const RUN: Call = ['script.run', { ...onNode, vmid }];
