CREATE TABLE enrolments (
        person text primary key, id text not null, at bigint not null, by_account text not null,
        sealed text, step bigint not null, told integer not null);
insert into "enrolments" values ('nina', 'd96c0471-7013-43ad-8c6d-556499d1bba6', 1798579543826, 'bascule', 'DmpShSqdqEVDcVx+gwz5ns6igyaAd0dRuXTF3wM1boRIUgBL2nRj7gx7CWE0ZZDA', 59952651, 1);
