# What the tests of the guards change around the node program, before it is compiled. $main::TEST_NODE is their folder.
use strict;
use warnings;
no warnings qw(once redefine);
use Errno        ();
use IO::Handle   ();
use Scalar::Util ();
use Time::HiRes  ();

# A pause takes no time and moves the clock, so that a guard that waits a minute costs a test nothing. A stand-in that
# is to hang writes to the file tools/late, where each byte moves it by a day.
my $slept = 0;
my $clock = \&Time::HiRes::time;
my $now   = sub () { local $!; return $clock->() + $slept + 86_400 * (-s "$main::TEST_NODE/tools/late" || 0) };
*Time::HiRes::time   = $now;
*Time::HiRes::sleep  = sub (;@) { return $slept += $_[0] };
*CORE::GLOBAL::time  = sub () { return int $now->() };
*CORE::GLOBAL::sleep = sub { return $slept += $_[0] };

# The file tools/fails-CALL makes that system call fail for each path or handle whose name holds the text of the file.
my $fails = sub {
    my ($call, @arguments) = @_;
    local $!;
    open my $file, '<', "$main::TEST_NODE/tools/fails-$call" or return 0;
    my @names = map { Scalar::Util::openhandle($_) ? readlink '/proc/self/fd/' . fileno $_ : $_ // '' } @arguments;
    return index("@names", readline($file) // '') >= 0;
};
my $failing = sub {
    my ($call, $real) = @_;
    return sub {
        goto &{$real} if !$fails->($call, @_);
        $! = Errno::EIO();
        return undef;
    };
};
*IO::Handle::sync = $failing->('sync', \&IO::Handle::sync);
for my $call (qw(chmod close fork opendir pipe rename sysread syswrite)) {
    no strict 'refs';
    my $sub = $failing->($call, \&{"CORE::$call"});
    *{"CORE::GLOBAL::$call"} = &Scalar::Util::set_prototype($sub, prototype "CORE::$call");
}

# The worker of an update opens its log by a path that harness.pl cannot move.
my $open = $failing->('sysopen', \&CORE::sysopen);
*CORE::GLOBAL::sysopen = sub (*$$;$) {
    my $prefix = index($_[1], '/var/lib/bascule-updates/') == 0 ? "$main::TEST_NODE/machine" : '';
    return $open->($_[0], "$prefix$_[1]", $_[2], $_[3] // oct 666);
};

1;
