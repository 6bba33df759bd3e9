import { setImmediate } from 'node:timers/promises';

/** At most this many questions are under way, so that the other connections stay free for people's commands. */
const MAX_WORKERS = 12;
/** A wait of this length is worth another connection, whose handshake costs as much as many answers. */
const ADD_WORKER_AFTER_MS = 30;
/** With this many answers in that time, more connections would only make people's commands wait. */
const ENOUGH_ANSWERS = 18;

/**
 * Returns the answers in the order of the questions. One question is asked at a time while that goes quickly, and more at
 * once while answers are slow, so that a node that hangs holds up no question to the others.
 */
export function askInOrder<Q, A>(questions: readonly Q[], ask: (question: Q) => Promise<A>): Promise<A>[] {
  if (questions.length === 0) return [];
  const jobs = questions.map((question) => ({ question, answer: Promise.withResolvers<A>() }));
  const answers = jobs.map(({ answer }) => answer.promise);
  // A caller that waits for the answers in order meets only the first failure. The others must not count as unhandled.
  void Promise.allSettled(answers);

  let started = 0;
  let startedAtLastTick = 0;
  let workers = 0;
  const timer = setInterval(() => {
    if (started - startedAtLastTick < ENOUGH_ANSWERS) void runWorker();
    startedAtLastTick = started;
  }, ADD_WORKER_AFTER_MS);
  const runWorker = async () => {
    workers += 1;
    for (let job = jobs[started]; job; job = jobs[started]) {
      started += 1;
      if (workers === MAX_WORKERS || started === jobs.length) clearInterval(timer);
      // A connection is free again one turn of the event loop after its last answer.
      await setImmediate();
      await ask(job.question).then(job.answer.resolve, job.answer.reject);
    }
  };
  void runWorker();
  return answers;
}
