
# ---- system.facts: a fixed list of questions about what the guests stand on -------------------------------------------

# The parts that follow register their questions here: name => {run, [args]}. Each passes on only selected fields, since a
# program's output may contain keys.
our %QUESTION;

# All questions of one call run in parallel, and share this many seconds.
our $QUESTION_WAIT = 20;

# This prefix goes before the paths below /proc, /sys, /etc and /run that questions read.
our $ROOT = '';

# A worker process keeps its pipe and its lock here.
my @APART;

sub absent     { my ($why) = @_; return fault('not-found',   'nothing was read', $why, 'nothing to do') }
sub unreadable { my ($why) = @_; return fault('unavailable', 'nothing was read', $why, 'try again') }

# Returns a program's standard output. opt is as for command, plus codes: the exit codes that mean success, by default 0.
sub output_of {
    my ($name, $arguments, $opt) = @_;
    absent("$name is not installed") if !-x $PROGRAM{$name};
    my $said = command($name, $arguments, { wait => $QUESTION_WAIT / 2, %{ $opt || {} } });
    fault('in-doubt', 'nothing was read', "$name hangs", 'try again') if $said->{late};
    return $said->{out} if defined $said->{code} && grep { $_ == $said->{code} } @{ $opt->{codes} || [0] };
    return unreadable("$name failed: " . failure_reason({ %{$said}, out => '' }));
}

# The strings in the result stay bytes, as visible and one_line expect.
sub json_output_of {
    my ($name, @how) = @_;
    my $text = output_of($name, @how);
    my $data = eval { JSON::PP->new->decode($text) };
    return ref $data ? $data : unreadable("$name printed no whole JSON");
}

sub only_if_missing {
    my ($path) = @_;
    return if $!{ENOENT} || $!{ENOTDIR};
    return unreadable(one_line("$path: $!"));
}

# Returns undef when there is no such file.
sub file_text {
    my ($path) = @_;
    sysopen my $file, "$ROOT$path", O_RDONLY | O_NONBLOCK or return scalar only_if_missing($path);
    my $text = read_all($file, $COMMAND_OUTPUT, one_line($path));
    return length $text > $COMMAND_OUTPUT ? unreadable(one_line("$path is too large")) : $text;
}

# Returns the names sorted, or none when there is no such folder.
sub folder_names {
    my ($path) = @_;
    opendir my $folder, "$ROOT$path" or return only_if_missing($path);
    my @names = sort grep { !/\A[.]/x } readdir $folder;
    return @names;
}

# Runs each of {name => sub} in its own process, and returns {name => {state, facts or why}} within the seconds given. A
# process that touches dead storage may hang where no signal reaches it. It is then abandoned and keeps the lock on its
# name, so repeating the question never adds a second one.
sub run_in_workers {
    my ($work, $seconds) = @_;
    my $end = Time::HiRes::time() + $seconds;
    my (%pipe, %text);
    for my $name (sort keys %{$work}) {
        pipe my $reader, my $writer or unreadable("no pipe: $!");
        my $child = fork // unreadable("no new process: $!");
        if (!$child) {
            close $_ or next for @APART, $reader, values %pipe;
            POSIX::_exit(eval { run_worker($name, $work->{$name}, $writer, $end) } ? 0 : 1);
        }
        ($pipe{$name}, $text{$reader}) = ($reader, '');
    }
    my $open = IO::Select->new(values %pipe);
    while ($open->count && (my $rest = $end - Time::HiRes::time()) > 0) {
        for my $reader ($open->can_read($rest)) {
            $open->remove($reader) if !sysread $reader, $text{$reader}, 65_536, length $text{$reader};
        }
    }
    my %answers;
    for my $name (keys %pipe) {
        $answers{$name} = $open->exists($pipe{$name}) ? { state => 'hangs', why => "no answer within $seconds s" }
          : eval { JSON::PP->new->decode($text{ $pipe{$name} }) } || { state => 'failed', why => 'it ended without an answer' };
    }
    return \%answers;
}

sub run_worker {
    my ($name, $work, $writer, $end) = @_;
    # SSH stays connected as long as any process holds its pipes.
    POSIX::setsid();
    sysopen my $nothing, '/dev/null', O_RDWR or return 0;
    POSIX::dup2(fileno $nothing, $_) for 0 .. 2;
    my $facts = eval { @APART = ($writer, lock_worker_name($name, $end)); $work->() };
    my $error = is_fault($@) ? $@ : { kind => 'internal', why => 'it has a form that Bascule does not know' };
    my $state = { 'not-found' => 'absent', 'in-doubt' => 'hangs' }->{ $error->{kind} } // 'failed';
    print {$writer} encode(defined $facts ? { state => 'ok', facts => $facts } : { state => $state, why => $error->{why} }) or return 0;
    return close $writer;
}

sub lock_worker_name {
    my ($name, $end) = @_;
    my ($digest) = Digest::SHA::sha256_hex(bytes_of($name)) =~ /\A([0-9a-f]{16})/x;
    mkdir $LOCKS, oct 700 or $!{EEXIST} or unreadable("$LOCKS: $!");
    sysopen my $lock, "$LOCKS/question-$digest", O_WRONLY | O_CREAT | O_NOFOLLOW, oct 600 or unreadable("$LOCKS: $!");
    while (!flock $lock, LOCK_EX | LOCK_NB) {
        fault('in-doubt', 'nothing was read', 'it still hangs', 'try again') if Time::HiRes::time() > $end;
        Time::HiRes::sleep(0.05);
    }
    return $lock;
}

sub some_questions {
    my ($name, $value) = @_;
    bad_input("$name is not an object") if ref $value ne 'HASH';
    my %clean;
    for my $question (sort keys %{$value}) {
        my $shown = one_line(bytes_of($question));
        bad_input("there is no question $shown", { reason => 'unknown-question', about => $shown })
          if !exists $QUESTION{$question};
        bad_input("$question is not an object") if ref $value->{$question} ne 'HASH';
        $clean{$question} = checked_args($question, $QUESTION{$question}{args} || {}, $value->{$question});
    }
    return \%clean;
}

sub system_facts {
    my ($args) = @_;
    my %work;
    for my $question (keys %{ $args->{ask} }) {
        $work{$question} = sub { $QUESTION{$question}{run}->($args->{ask}{$question}) };
    }
    return { answers => run_in_workers(\%work, $QUESTION_WAIT) };
}

$VERB{'system.facts'} = { args => { ask => [\&some_questions, 1] }, run => \&system_facts };
