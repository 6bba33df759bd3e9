
# ---- system.facts: a fixed list of questions about what the guests stand on -------------------------------------------

# Filled by the parts that follow: name => {run, [args]}. Each picks its columns: what a program prints may hold keys.
our %QUESTION;

# Seconds for all questions of one call, which are asked side by side.
our $QUESTION_WAIT = 20;

# Before the paths below /proc, /sys, /etc and /run that questions read.
our $ROOT = '';

# The pipe and the lock of a process that works apart.
my @APART;

sub absent     { my ($why) = @_; return fault('not-found',   'nothing was read', $why, 'nothing to do') }
sub unreadable { my ($why) = @_; return fault('unavailable', 'nothing was read', $why, 'try again') }

# What a program prints. opt: as for a command, and codes (exit codes that are answers; by itself 0).
sub printed {
    my ($name, $arguments, $opt) = @_;
    absent("$name is not installed") if !-x $PROGRAM{$name};
    my $said = command($name, $arguments, { wait => $QUESTION_WAIT / 2, %{ $opt || {} } });
    fault('in-doubt', 'nothing was read', "$name hangs", 'try again') if $said->{late};
    return $said->{out} if defined $said->{code} && grep { $_ == $said->{code} } @{ $opt->{codes} || [0] };
    return unreadable("$name failed: " . reason({ %{$said}, out => '' }));
}

# Its texts stay bytes, for visible and one_line.
sub printed_json {
    my ($name, @how) = @_;
    my $text = printed($name, @how);
    my $data = eval { JSON::PP->new->decode($text) };
    return ref $data ? $data : unreadable("$name printed no whole JSON");
}

sub only_if_missing {
    my ($path) = @_;
    return if $!{ENOENT} || $!{ENOTDIR};
    return unreadable(one_line("$path: $!"));
}

# Undef when there is no such file.
sub file_text {
    my ($path) = @_;
    sysopen my $file, "$ROOT$path", O_RDONLY | O_NONBLOCK or return scalar only_if_missing($path);
    my $text = read_all($file, $COMMAND_OUTPUT, one_line($path));
    return length $text > $COMMAND_OUTPUT ? unreadable(one_line("$path is too large")) : $text;
}

# Sorted; none when there is no such folder.
sub folder_names {
    my ($path) = @_;
    opendir my $folder, "$ROOT$path" or return only_if_missing($path);
    my @names = sort grep { !/\A[.]/x } readdir $folder;
    return @names;
}

# Does each of {name => sub} in a process of its own; returns {name => {state, facts or why}} within the seconds given.
# What touches dead storage may hang where no signal reaches it. Such a process is left behind, and keeps a lock on its
# name: however often it is asked, there is never a second one.
sub apart {
    my ($work, $seconds) = @_;
    my $end = Time::HiRes::time() + $seconds;
    my (%pipe, %text);
    for my $name (sort keys %{$work}) {
        pipe my $reader, my $writer or unreadable("no pipe: $!");
        my $child = fork // unreadable("no new process: $!");
        if (!$child) {
            close $_ or next for @APART, $reader, values %pipe;
            POSIX::_exit(eval { work_apart($name, $work->{$name}, $writer, $end) } ? 0 : 1);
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

sub work_apart {
    my ($name, $work, $writer, $end) = @_;
    # SSH waits for everybody who holds its pipes.
    POSIX::setsid();
    sysopen my $nothing, '/dev/null', O_RDWR or return 0;
    POSIX::dup2(fileno $nothing, $_) for 0 .. 2;
    my $facts = eval { @APART = ($writer, only_one($name, $end)); $work->() };
    my $error = is_fault($@) ? $@ : { kind => 'internal', why => 'it has a form that Bascule does not know' };
    my $state = { 'not-found' => 'absent', 'in-doubt' => 'hangs' }->{ $error->{kind} } // 'failed';
    print {$writer} encode(defined $facts ? { state => 'ok', facts => $facts } : { state => $state, why => $error->{why} }) or return 0;
    return close $writer;
}

sub only_one {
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
        bad_input('there is no question ' . one_line(bytes_of($question))) if !exists $QUESTION{$question};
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
    return { answers => apart(\%work, $QUESTION_WAIT) };
}

$VERB{'system.facts'} = { args => { ask => [\&some_questions, 1] }, run => \&system_facts };
