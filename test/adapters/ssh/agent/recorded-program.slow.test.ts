import { expect, test } from 'vitest';
import { gist, recording, recordingNames, subjectsOf } from './recordings.ts';
import { replay } from './replay.ts';

/** The node program against what `npm run test:node` recorded. Whoever changes what it runs or answers records again. */

const recordings = recordingNames().map((name) => ({ name, ...recording(name) }));

/** These also look at files, processes, sockets and mounts directly, which no recording holds. */
const NOT_REPLAYED = /^(hello|file\..*|setup\.facts|script\.run|unit\.restart|openvpn|holders|receives|receive\.end)$/;

/** The replay has other inodes, is over in no time, and waits for nothing that hangs. */
function steady(answer: unknown): unknown {
  return JSON.parse(JSON.stringify(answer), (key, value) => {
    if (['cgroup', 'silent', 'refreshedAt', 'uptime'].includes(key)) return typeof value;
    return value?.state === 'hangs' ? { ...value, why: undefined } : value;
  });
}

test('over what the real programs said, the program answers what it answered there', async () => {
  const replayed = recordings.filter(({ request }) => !subjectsOf(request).some((one) => NOT_REPLAYED.test(one)));
  const answers = await replay(replayed);
  for (const [place, { name, answer }] of replayed.entries())
    expect.soft(steady(answers[place]), name).toEqual(steady(gist(answer)));
});
