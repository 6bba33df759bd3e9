CREATE TABLE enrolments (
        person text primary key, id text not null, at bigint not null, by_account text not null,
        sealed text, step bigint not null, told integer not null);
insert into "enrolments" values ('nina', '3be9b3b0-19f3-45ec-9b2f-37140b349887', 1799408570911, 'bascule', 'Mo/WW3XXFE8kBFiLumTpNukGPWqWrrFPXWWSSKczMROOw1+XyDe1zeDK3lzXf2II', 59980285, 1);
