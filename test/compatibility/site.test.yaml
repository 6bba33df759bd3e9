# Tests that a team wrote for the policies in site.cedar with release 0.1.0; `needs` are the bot's own words.
- says: nobody touches prod with one approval
  who: operator
  asks: ct stop
  guest: { tags: [prod] }
  channel: C0HOME
  approvedBy: [sre]
  expect: needs
  needs: [1 of 2 approvals from sre]
- says: nothing is destroyed on a Saturday
  who: admin
  asks: ct destroy
  at: 2026-01-10 12:00
  approvedBy: [operator]
  expect: no
  by: site.destroy-in-office-hours
- says: home is not changed from elsewhere
  who: operator
  asks: ct start
  cluster: home
  channel: C0OTHER
  given: [confirmed]
  expect: no
  by: site.home-has-a-channel
- says: developers start their own containers
  who: dev
  asks: ct start
  channel: C0HOME
  guest: { tags: [dev] }
  given: [confirmed]
  expect: yes
- says: and no others
  who: dev
  asks: ct start
  guest: { tags: [web] }
  given: [confirmed]
  expect: no
- says: operators leave the customers alone
  who: operator
  asks: ct start
  guest: { pool: customers }
  given: [confirmed]
  expect: no
  by: site.customers-are-sre
- says: a stop at night has a reason
  who: operator
  asks: ct stop
  channel: C0HOME
  guest: { vmid: 104 }
  at: 2026-01-06 23:00
  approvedBy: [operator]
  expect: needs
  needs: [a reason]
- says: a database takes both trades
  who: operator
  asks: ct start
  channel: C0HOME
  guest: { tags: [db] }
  given: [confirmed]
  approvedBy: [sre]
  expect: needs
  needs: [0 of 1 approval from dba]
- says: without a backup nothing is destroyed
  who: admin
  asks: ct destroy
  guest: { vmid: 104 }
  risks: [no-recent-backup]
  approvedBy: [operator]
  expect: no
- says: a chat account alone destroys nothing
  who: admin
  asks: ct destroy
  channel: C0HOME
  guest: { vmid: 104 }
  approvedBy: [operator]
  given: [typed]
  expect: needs
- says: nobody approves their own request
  who: alice
  asks: approve
  request: { by: alice, asks: ct stop }
  expect: no
  by: common.own-request
- says: a start is confirmed
  who: operator
  asks: ct start
  channel: C0HOME
  expect: needs
  needs: [confirmation by the requester]
- says: a destruction is typed, and approved with a second factor
  who: admin
  asks: ct destroy
  channel: C0HOME
  expect: needs
  needs:
    - confirmation by the requester, typing the target's name or number
    - 0 of 1 approval from operator
    - each with a second factor
- says: linking an account takes an approval or a proof
  who: operator
  asks: person add
  channel: C0HOME
  expect: needs
  needs:
    - 0 of 1 approval from operator, or the proof of the requester, by a signature, that the account is theirs
