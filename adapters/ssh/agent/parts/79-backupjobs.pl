
# ---- backup jobs: the API asks for Sys.Modify on the whole cluster, which is far more than this -----------------------

sub a_backup_job {
    my ($name, $value) = @_;
    return a_text($name, $value, qr/\A([A-Za-z0-9][A-Za-z0-9_.:-]{0,49})\z/x, 'the id of a backup job');
}

sub a_retention {
    my ($name, $value) = @_;
    return a_text($name, $value, qr/\A(keep-(?:all=1|(?:last|hourly|daily|weekly|monthly|yearly)=[0-9]{1,4}(?:,keep-(?:last|hourly|daily|weekly|monthly|yearly)=[0-9]{1,4}){0,5}))\z/x, 'a retention (keep-daily=7,keep-weekly=4)');
}

sub some_vmids {
    my ($name, $value) = @_;
    bad_input("$name is not a list") if ref $value ne 'ARRAY';
    bad_input("$name names no guest, or more than 500") if !@{$value} || @{$value} > 500;
    return [map { a_vmid("$name\[$_]", $value->[$_]) } 0 .. $#{$value}];
}

sub backup_job {
    my ($id, $what) = @_;
    my $got = command('pvesh', ['get', "/cluster/backup/$id", '--output-format', 'json'], { wait => 60 });
    fault('unavailable', $what, 'pvesh said: ' . failure_reason($got), "check it: pvesh get /cluster/backup/$id") if !ok($got);
    my $job = eval { JSON::PP->new->utf8->decode($got->{out}) };
    fault('unavailable', $what, 'pvesh printed no job', "check it: pvesh get /cluster/backup/$id") if ref $job ne 'HASH';
    return $job;
}

sub set_backup_job {
    my ($id, $what, @settings) = @_;
    my $set = ['set', "/cluster/backup/$id", @settings];
    my $result = $DRY_RUN ? record_dry_run('pvesh', $set) : command('pvesh', $set, { wait => 60 });
    fault($result->{late} ? 'in-doubt' : 'refused', $what, 'pvesh said: ' . failure_reason($result), "check it: pvesh get /cluster/backup/$id") if !ok($result);
    return;
}

# A job for all guests lists those that it excludes; any other job lists those that it includes. Proxmox only takes whole
# lists, and setting `vmid` would turn a job for all guests into one for that list.
sub job_guest_list {
    my ($job, $args) = @_;
    my $field = $job->{all} ? 'exclude' : 'vmid';
    my @listed = map { /\A([1-9][0-9]{2,8})\z/x ? $1 + 0 : () } split /[,;\s]+/x, $job->{$field} // '';
    my %asked = map { $_ => 1 } @{ $args->{vmids} };
    my $in = ($args->{join} xor $job->{all}) ? 1 : 0;
    my $right = grep { $asked{$_} } @listed;
    my $differ = $in ? keys(%asked) - $right : $right;
    my @list = sort { $a <=> $b } ((grep { !$asked{$_} } @listed), ($in ? keys %asked : ()));
    return { field => $field, list => join(',', @list), differ => $differ, asked => scalar keys %asked };
}

sub may_cover {
    my ($args, $config, $what) = @_;
    for my $vmid (@{ $args->{vmids} }) {
        fault('forbidden', $what, "this node does not allow guest $vmid", "add it to vmids in $CONFIG") if !may_touch($config, $vmid);
    }
    my $job = backup_job($args->{job}, $what);
    fault('conflict', $what, 'it takes the guests of pool ' . one_line(bytes_of($job->{pool})), 'add them to that pool') if defined $job->{pool};
    return $job;
}

sub backup_cover_probe {
    my ($args, $config) = @_;
    my $list = job_guest_list(may_cover($args, $config, "backup job $args->{job} was not read"), $args);
    my $evidence = "its $list->{field}: " . ($list->{list} eq '' ? '(nobody)' : $list->{list});
    return { state => 'already', evidence => 'it is so; who changed it is not recorded' } if !$list->{differ};
    return { state => $list->{differ} < $list->{asked} ? 'partial' : 'absent', evidence => "$list->{differ} of $list->{asked} guests are not as asked" };
}

sub backup_cover {
    my ($args, $config) = @_;
    my $what = "backup job $args->{job} was not changed";
    my $list = job_guest_list(may_cover($args, $config, $what), $args);
    return { job => $args->{job}, changed => false() } if !$list->{differ};
    set_backup_job($args->{job}, $what, $list->{list} eq '' ? ('--delete', $list->{field}) : ("--$list->{field}", $list->{list}));
    return { job => $args->{job}, changed => true() };
}

$VERB{'backup.cover'} = {
    args => { job => [\&a_backup_job, 1], vmids => [\&some_vmids, 1], join => [\&a_flag, 1] },
    changes => 'backup-jobs', run => \&backup_cover, probe => \&backup_cover_probe,
};

# Writes the retention in the order that Bascule uses. It is '' for a job that follows its storage.
sub job_retention {
    my ($job) = @_;
    my $keep = $job->{'prune-backups'};
    $keep = { map { split /=/x, $_, 2 } split /,/x, $keep // '' } if ref $keep ne 'HASH';
    return 'keep-all=1' if $keep->{'keep-all'};
    return join ',', map { $keep->{"keep-$_"} ? "keep-$_=" . ($keep->{"keep-$_"} + 0) : () } qw(last hourly daily weekly monthly yearly);
}

sub backup_retention_probe {
    my ($args) = @_;
    my $now = job_retention(backup_job($args->{job}, "backup job $args->{job} was not read"));
    return { state => $now eq $args->{keep} ? 'already' : 'absent', evidence => 'it keeps ' . ($now || 'what its storage says') };
}

# `was` is the retention that people saw when they approved. If it has changed since, other backups would be deleted.
sub backup_retention {
    my ($args) = @_;
    my $what = "the retention of backup job $args->{job} was not changed";
    my $now = job_retention(backup_job($args->{job}, $what));
    return { job => $args->{job}, changed => false(), keep => $now } if $now eq $args->{keep};
    fault('changed', $what, 'it keeps ' . ($now || 'what its storage says') . ' by now', 'ask again') if $now ne ($args->{was} // '');
    set_backup_job($args->{job}, $what, '--prune-backups', $args->{keep});
    return { job => $args->{job}, changed => true(), keep => $args->{keep} };
}

$VERB{'backup.retention'} = {
    args => { job => [\&a_backup_job, 1], keep => [\&a_retention, 1], was => [\&a_retention, 0] },
    changes => 'backup-jobs', run => \&backup_retention, probe => \&backup_retention_probe,
};
