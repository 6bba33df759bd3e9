CREATE TABLE enrolments (
        person text primary key, id text not null, at bigint not null, by_account text not null,
        sealed text, step bigint not null, told integer not null);
insert into "enrolments" values ('nina', 'd390409a-8f6a-4fe5-949e-3aebb1587466', 1797974838884, 'bascule', '4AKOTFtah0yMylnyZJLaPFzPmivz6V2F/76RT5eL5xAaL4hcQqv8rqHOm07uJz7U', 59932494, 1);
