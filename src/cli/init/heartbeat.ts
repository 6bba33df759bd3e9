import { answerOf, attempt } from '../../../handlers/cluster/reading/attempt.ts';
import { botMachine } from '../../config/bot-home.ts';
import { findNodeOfBot, ownNodeWarning } from '../../core/site/hosts-bot.ts';
import { readDraftClusters, withDraftCluster } from './habits/index.ts';
import { whyHeartbeatFails } from './replace/pasted-kinds.ts';
import type { InitQuestion, InitStep } from './types.ts';

const QUESTION: InitQuestion = {
  name: 'heartbeat',
  asks: 'Address of the heartbeat',
  help: 'Create a check that expects a call every minute, at a service such as Healthchecks.io. It is called once now.',
  canBeLeft: true,
  check: async (url) => (/^https?:\/\/\S+$/.test(url) ? whyHeartbeatFails(url) : 'Paste one address, with https://.'),
};

/** A bot on the cluster fails together with its node, so only an outside service can raise the alarm. */
export function heartbeatStep(file: string, isMeant: (cluster: string) => boolean, mayAsk: () => boolean): InitStep {
  let host = '';
  return {
    name: 'heartbeat',
    heading: 'Heartbeat',
    isDone: (draft) => draft.get(['deadMan']) !== undefined,
    async applies(draft) {
      const clusters = readDraftClusters(file, draft).filter(({ name }) => isMeant(name));
      // The check at the end of `init` reports a cluster that cannot be read.
      const searches = clusters.map((cluster) =>
        attempt(() => withDraftCluster(cluster, (connection) => findNodeOfBot(connection.reader(), botMachine()))),
      );
      host = (await Promise.all(searches)).map(answerOf).find(Boolean) ?? '';
      return host !== '';
    },
    async run(prompter, draft) {
      prompter.say(`${ownNodeWarning(host)} A heartbeat service elsewhere can: it alerts you when the calls stop.`);
      const url = mayAsk() && (await prompter.secret(QUESTION));
      if (url) draft.set(['deadMan', 'url'], draft.secret('HEARTBEAT_URL', url));
      else prompter.say('To add one later, set deadMan.url in the config, or type at a terminal: bascule init');
    },
  };
}
