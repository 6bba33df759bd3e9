// Loaded into the process under measurement: at its end it prints the longest time in which no timer could run.
const EVERY = 2;
let [last, longest] = [0, 0];

// Starting up is measured elsewhere.
process.once('SIGUSR2', () => {
  last = performance.now();
  setInterval(() => {
    longest = Math.max(longest, performance.now() - last - EVERY);
    last = performance.now();
  }, EVERY).unref();
});
process.once('SIGTERM', () => process.stdout.write(`longest block ${longest}\n`));
