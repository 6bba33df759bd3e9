import { changeBackup, type Danger } from '../danger.ts';

export const danger: Danger = {
  arrange: (scenario) => changeBackup(scenario, { setup: { rawLines: [{ key: 'lxc.cap.drop', value: 'sys_admin' }] } }),
  said: /These settings are not restored.*lxc\.cap\.drop/,
};
