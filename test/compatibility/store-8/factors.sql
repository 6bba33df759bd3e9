CREATE TABLE enrolments (
        person text primary key, id text not null, at bigint not null, by_account text not null,
        sealed text, step bigint not null, told integer not null);
insert into "enrolments" values ('nina', '8ab3332a-d576-4939-8b37-adcff51868b9', 1798185750865, 'bascule', 'law+UsaZUdOQjrqCmN37Ccg+IOixitjT5Uwqzqz0GPMN9MfcxDUc4AYUMgq8nag6', 59939525, 1);
