import { expect, test } from 'vitest';
import { OWNED_VMS_MEMORY, recallOwnedVms } from '../../../../src/core/people/owned-vms.ts';
import { scheduleSetting } from '../../../../src/core/store/json-setting.ts';

const ERP = { vmid: 200, label: 'VM 200 erp', person: 'alice', login: 'alice-hub', fingerprints: [] };

test.each([
  [['off'], 'VM 200 erp'],
  [['lab', 'off'], 'VM 200 erp of off'],
])('among the clusters %j, an owned VM is called “%s”', async (clusters, label) => {
  const stored = {
    [scheduleSetting('off', OWNED_VMS_MEMORY, 'kept')]: JSON.stringify({ owned: [ERP], others: [], told: [] }),
  };
  const parts = { store: { setting: async (key: string) => stored[key] }, log: { warn() {} } };
  expect(await recallOwnedVms(clusters, parts)).toEqual([{ ...ERP, label }]);
});
