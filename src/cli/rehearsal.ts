import { openStore } from '../../adapters/store/index.ts';
import { examineText } from '../config/read.ts';
import { makeLog } from '../core/log.ts';

const CONFIG = `
slack:
  botToken: xoxb-rehearsal
  appToken: "xapp-rehearsal"
clusters:
  one:
    urls: [https://one.invalid:8006]
    token: bascule@pve!bot=00000000-0000-0000-0000-000000000000
    alerts:
      - slack: C0000000000
people:
  alice: { slack: U0000000000, roles: [admin] }
`;

/** The first steps of a start, without network or disk. The build runs them and keeps what V8 has compiled for them. */
export async function rehearse(): Promise<void> {
  const { config } = examineText(CONFIG, 'bascule.yaml', {});
  makeLog(config.log, { write: () => undefined }).info({}, 'rehearsal');
  const store = await openStore({ file: ':memory:' });
  await store.saveSetting('rehearsal', '');
  await store.setting('rehearsal');
  await store.close();
}
