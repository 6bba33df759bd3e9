// Keeps this share of one core busy, in slices of 20 ms.
const share = Number(process.argv[2]);
setInterval(() => {
  const until = performance.now() + 20 * share;
  while (performance.now() < until);
}, 20);
