import { setImmediate } from 'node:timers/promises';

/** Questions under way at once; the other connections to the cluster stay free for people's commands. */
const MOST = 12;
/** Milliseconds of waiting that are worth another connection: its handshake costs as much as many answers. */
const WIDER_AFTER = 30;
/** With so many answers in that time, more connections would only make people's commands wait. */
const QUICK = 18;

/**
 * The answers, in the order of the questions. One is asked at a time while that goes quickly, and more at once while
 * answers are slow to come, so that a node that hangs holds up no question to the others.
 */
export function inTurn<Q, A>(questions: readonly Q[], ask: (question: Q) => Promise<A>): Promise<A>[] {
  if (questions.length === 0) return [];
  const answers = questions.map(() => Promise.withResolvers<A>());
  // Whoever waits for them in order meets the first failure, and no other.
  void Promise.allSettled(answers.map(({ promise }) => promise));
  let [next, width, before] = [0, 0, 0];
  const widen = setInterval(() => {
    if (next - before < QUICK) void askOn();
    before = next;
  }, WIDER_AFTER);
  const askOn = async () => {
    width += 1;
    while (next < questions.length) {
      const mine = next++;
      if (width === MOST || next === questions.length) clearInterval(widen);
      // A connection is free again one turn after its last answer.
      await setImmediate();
      await ask(questions[mine]!).then(answers[mine]!.resolve, answers[mine]!.reject);
    }
  };
  void askOn();
  return answers.map(({ promise }) => promise);
}
