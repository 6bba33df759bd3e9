package Bascule::Access::Sshd;

# Whether a guest's sshd would let an account in.

use strict;
use warnings;
use utf8;

use Socket ();

use Bascule::Access::AccountLock qw(own_shell);
use Bascule::Access::Homes qw(choose_home);
use Bascule::Access::SshdSettings qw(sshd_settings);
use Bascule::Answers qw(flag one_line);
use Bascule::Commands qw(failure_reason ok);
use Bascule::Exporter qw(import);
use Bascule::Guests::Config qw($KIND);
use Bascule::Guests::Inside qw(inside_each script_argv);
use Bascule::Guests::Running qw(inside must_inside);

our @EXPORT_OK = qw(
    %PROGRAMS_FOR account_to_check has_chroot login_facts login_obstacles missing_for_ssh package_manager read_sshd
    read_started_sshd start_obstacles sudo_ignores_us unit_to_start
);

# A request names needs, never packages. These are the programs of each need.
our %PROGRAMS_FOR = (accounts => [qw(useradd usermod userdel)], sshd => ['sshd'], sudo => ['sudo']);

sub missing_for_ssh {
    my ($seen) = @_;
    return grep { grep { !$seen->{has}{$_} } @{ $PROGRAMS_FOR{$_} } } sort keys %PROGRAMS_FOR;
}

sub package_manager {
    my ($seen) = @_;
    my ($manager) = grep { $seen->{has}{$_} } qw(apt-get dnf apk);
    return $manager;
}

my $WHICH = 'for name; do if command -v "$name" > /dev/null; then echo "$name"; fi; done';

# The process that listens keeps the name sshd in every version. A process may end while it is read.
my $SSHD_SOCKETS = <<'END';
for process in /proc/[0-9]*; do
  read -r name < "$process/comm" && [ "$name" = sshd -o "$name" = sshd.pam ] && ls -l "$process/fd"
done 2> /dev/null
END

# sshd wants to know a connection for its Match blocks. This one is made up, and nothing connects to it.
my $ANY_CONNECTION = 'host=unknown.invalid,addr=192.0.2.1,laddr=192.0.2.2,lport=22';

# Reads in one round trip all that decides whether $name can log in.
sub read_sshd {
    my ($vmid, $name) = @_;
    my $what = "the SSH server of $KIND $vmid was not checked";
    my %commands = (
        programs => [script_argv('which', $WHICH, qw(sshd sudo useradd usermod userdel apt-get dnf apk rc-service))],
        settings => ['sshd', '-T', '-C', "user=$name,$ANY_CONNECTION"],
        matches  => ['grep', '-rqsiE', '^[[:space:]]*Match.*[[:space:]](Address|Host|Local)', '/etc/ssh'],
        # The commands run in the order of their names. Whatever listens then is seen with its process afterwards.
        listening => ['grep', '-hs', ' 0A ', '/proc/net/tcp', '/proc/net/tcp6'],
        sockets   => [script_argv('sockets', $SSHD_SOCKETS)],
        boot      => [qw(systemctl is-system-running)],
        init      => [qw(cat /proc/1/comm)],
        initctl   => [qw(test -p /run/initctl)],
        units     => ['systemctl', 'show', '--property=Id,LoadState,ActiveState,UnitFileState,Listen',
            qw(ssh.socket sshd.socket ssh.service sshd.service)],
        nologin => [qw(test -e /etc/nologin)],
        sudoers => ['grep', '-qsE', '^[[:space:]]*[@#]includedir[[:space:]]+/etc/sudoers[.]d', '/etc/sudoers'],
    );
    my $said = inside_each($vmid, \%commands, $what);
    # Debian's sshd prints no settings without this empty folder in memory, which a socket makes only at the first login.
    if ($said->{settings}{out} =~ m{Missing\sprivilege\sseparation\sdirectory:\s/run/sshd}x) {
        must_inside($vmid, [qw(mkdir -p -m 755 /run/sshd)], {}, $what);
        $said = inside_each($vmid, \%commands, $what);
    }
    my %seen = (
        said     => $said,
        has      => { map { $_ => 1 } split q{ }, $said->{programs}{out} },
        settings => ok($said->{settings}) ? sshd_settings($said->{settings}{out}) : {},
        units    => [map { sshd_unit($_) } split /\n\n/x, $said->{units}{out}],
        open     => [map { listening_socket($_) } split /\n/x, $said->{listening}{out}],
        booting  => $said->{init}{out} eq "systemd\n" && $said->{boot}{out} !~ /^(?:running|degraded|maintenance)$/mx,
    );
    return { %seen, listens => [sshd_sockets(\%seen)] };
}

# With a ChrootDirectory, sshd does not look for the account's shell, and so ignores our lock.
sub has_chroot {
    my ($vmid, $name) = @_;
    my @ask  = ($vmid, ['sshd', '-T', '-C', "user=$name,$ANY_CONNECTION"], {});
    my $said = inside(@ask);
    if ("$said->{out}$said->{err}" =~ m{Missing\sprivilege\sseparation\sdirectory:\s/run/sshd}x) {
        inside($vmid, [qw(mkdir -p -m 755 /run/sshd)], {});
        $said = inside(@ask);
    }
    return scalar grep { $_ ne 'none' } @{ sshd_settings($said->{out})->{chrootdirectory} || [] } if ok($said);
    # An sshd that cannot read its settings may still run with earlier ones.
    return ok(inside($vmid, ['grep', '-rqsiE', '^[[:space:]]*ChrootDirectory', '/etc/ssh'], {})) ? 1 : 0;
}

# Does the same as read_sshd, but gives the sshd of a guest that has just been started so many seconds to listen.
sub read_started_sshd {
    my ($vmid, $name, $seconds) = @_;
    my $until = time + $seconds;
    my $seen  = read_sshd($vmid, $name);
    while ($seen->{booting} && $seen->{has}{sshd} && !@{ $seen->{listens} } && time < $until) {
        sleep 1;
        $seen = read_sshd($vmid, $name);
    }
    return $seen;
}

sub sshd_unit {
    my ($text) = @_;
    my ($name, $kind) = $text =~ /^Id=(sshd?[.](socket|service))$/mx or return;
    my %state = map { $_ => 1 } $text =~ /^(?:Load|Active|UnitFile)State=(loaded|active|enabled)$/gmx;
    return { %state, name => $name, kind => $kind, ports => [$text =~ /^Listen=\S*:([0-9]{1,5})[ ]/gmx] };
}

# Reads a line of /proc/net/tcp or tcp6. The kernel writes an address as words in the processor's byte order.
sub listening_socket {
    my ($line) = @_;
    my (undef, $local, @field) = split q{ }, $line;
    my ($hex, $port) = ($local // '') =~ /\A([0-9A-F]{8}|[0-9A-F]{32}):([0-9A-F]{4})\z/x or return;
    return if @field < 8;
    my $bytes = pack 'L*', map { hex } unpack '(A8)*', $hex;
    my $address = Socket::inet_ntop(length $hex == 8 ? Socket::AF_INET() : Socket::AF_INET6(), $bytes);
    return { address => $address, port => hex $port, uid => $field[5], inode => $field[7] };
}

# A socket is sshd's if sshd holds it, or systemd does for it. Only root's count: anybody can name a program sshd.
sub sshd_sockets {
    my ($seen) = @_;
    my %held = map { $_ => 1 } $seen->{said}{sockets}{out} =~ /socket:\[([0-9]+)\]/gx;
    my %of_unit = map { $_ => 1 } map { @{ $_->{ports} } } grep { $_->{active} } @{ $seen->{units} };
    my %set = map { $_ => 1 } @{ $seen->{settings}{port} || [] };
    my @own = grep { $_->{uid} eq '0' && ($held{ $_->{inode} } || $of_unit{ $_->{port} }) } @{ $seen->{open} };
    # A port that root forwards in a session is held by sshd too, so those of its settings come first.
    my @sorted = sort { !$set{ $a->{port} } <=> !$set{ $b->{port} } || $a->{port} <=> $b->{port} } @own;
    return map { +{ address => $_->{address}, port => $_->{port} + 0 } } @sorted;
}

# Returns the unit of systemd that starts sshd here, if there is one that is not masked.
sub unit_to_start {
    my ($seen) = @_;
    my @loaded = grep { $_->{loaded} } @{ $seen->{units} };
    my ($service) = grep { $_->{kind} eq 'service' } @loaded;
    my ($socket)  = grep { $_->{kind} eq 'socket' && $_->{enabled} } @loaded;
    return $service && ($socket || $service);
}

# Returns the port on which an sshd that does not run would listen.
sub future_port {
    my ($seen) = @_;
    my $unit = unit_to_start($seen);
    my @ports = ($unit ? @{ $unit->{ports} } : (), @{ $seen->{settings}{port} || [] }, 22);
    return (grep { /\A[1-9][0-9]{0,4}\z/x } @ports)[0] + 0;
}

# sshd's patterns know * and ?. Each star takes the first place that fits, so that no pattern of a guest takes long.
sub fits_sshd_pattern {
    my ($pattern, @names) = @_;
    return 0 if $pattern eq '' || length $pattern > 200;
    my ($first, @rest) = map { quotemeta =~ s/\\[?]/./grx } split /[*]/x, $pattern, -1;
    my $last = @rest ? '.*' . pop @rest : '';
    my $regex = join '', $first, (map { "(?>.*?$_)" } @rest), $last;
    return scalar grep { /\A$regex\z/x } @names;
}

# Lists the settings of sshd that keep an account out, as [setting, remedy, whether that depends on the address].
sub excluding_settings {
    my ($settings, $account) = @_;
    my $name = $account->{name};
    my $of = sub { return @{ $settings->{ lc $_[0] } || [] } };
    my @found;
    for my $rule ([Users => $name], [Groups => @{ $account->{groups} }]) {
        my ($kind, @names) = @{$rule};
        my @denied  = grep { fits_sshd_pattern(s/@.*//rx, @names) } $of->("Deny$kind");
        my @allowed = grep { fits_sshd_pattern(s/@.*//rx, @names) } $of->("Allow$kind");
        push @found, ["Deny$kind", "take $name out of it", !grep { !/@/x } @denied] if @denied;
        push @found, ["Allow$kind", "add $names[0] to it", scalar @allowed] if $of->("Allow$kind") && !grep { !/@(?![*]\z)/x } @allowed;
    }
    push @found, ['PubkeyAuthentication', 'set it to yes'] if grep { $_ eq 'no' } $of->('PubkeyAuthentication');
    my @methods = $of->('AuthenticationMethods');
    if (@methods && !grep { /\A(?:any|publickey)\z/x } @methods) {
        # The account has no password, but the person may have a second key or a code.
        my $may_pass = grep { /publickey/x && !/password/x } @methods;
        push @found, ['AuthenticationMethods', "allow publickey alone for $name", $may_pass];
    }
    my %token = (h => $account->{home}, u => $name);
    my @files = map { s/%([hu])/$token{$1}/grx =~ s{\A(?!/)(?:[.~]/)?}{$account->{home}/}rx } $of->('AuthorizedKeysFile');
    push @found, ['AuthorizedKeysFile', 'add .ssh/authorized_keys to it']
      if @files && !grep { $_ eq "$account->{home}/.ssh/authorized_keys" } @files;
    for my $setting (qw(ForceCommand ChrootDirectory)) {
        push @found, [$setting, "leave $name out of it", 1] if grep { $_ ne 'none' } $of->($setting);
    }
    return @found;
}

sub login_obstacle {
    my ($why, $next, $is_unsure) = @_;
    return { why => $why, next => $next, certain => flag(!$is_unsure) };
}

# Lists what keeps an account {name, home, groups, shell} out, and is not mended by installing or starting something.
sub login_obstacles {
    my ($seen, $account) = @_;
    my ($said, $settings) = @{$seen}{qw(said settings)};
    my @found;
    for my $excluding (excluding_settings($settings, $account)) {
        my ($setting, $remedy, $is_unsure) = @{$excluding};
        # A forced command may hold a secret.
        my $value = $setting eq 'ForceCommand' ? 'set' : one_line("@{ $settings->{ lc $setting } }");
        push @found, login_obstacle("its sshd has $setting $value", "$remedy in /etc/ssh/sshd_config, and restart sshd",
            $is_unsure || ok($said->{matches}));
    }
    my $listens = @{ $seen->{listens} };
    # An sshd that has never run gets its host keys when it starts.
    if ($seen->{has}{sshd} && !ok($said->{settings}) && ($listens || $said->{settings}{out} !~ /no\shostkeys/x)) {
        push @found, login_obstacle('its sshd cannot read its settings: ' . failure_reason($said->{settings}),
            'correct them until sshd -t passes', $listens);
    }
    push @found, start_obstacles($seen) if !$listens;
    push @found, login_obstacle('/etc/nologin lets only root log in', 'remove that file') if ok($said->{nologin});
    push @found, login_obstacle("the shell of $account->{name} is " . one_line($account->{shell}), 'give it a shell with usermod', 1)
      if $account->{shell} =~ m{/(?:nologin|false)\z}x;
    return @found;
}

sub start_obstacles {
    my ($seen) = @_;
    my $port = future_port($seen);
    return login_obstacle("another program than OpenSSH's sshd listens on port $port", 'run sshd on another port, or in its place')
      if grep { $_->{port} == $port } @{ $seen->{open} };
    return if unit_to_start($seen) || $seen->{has}{'rc-service'};
    if (!$seen->{has}{sshd}) {
        # Under SysV init, which listens on /run/initctl, Debian's package starts sshd itself.
        return if $seen->{said}{init}{out} eq "systemd\n" || $seen->{has}{'apt-get'} && ok($seen->{said}{initctl});
        return login_obstacle('it has no sshd, and runs neither systemd nor OpenRC to start one', 'install and start sshd');
    }
    return login_obstacle("its sshd does not listen on port $port or any other, and its service is masked or missing", 'start sshd');
}

# Describes the account of that name for login_obstacles. One that does not exist yet will have $home, and a grant
# takes our lock away.
sub account_to_check {
    my ($name, $home, @users) = @_;
    my ($user) = grep { $_->{name} eq $name } @users;
    return { name => $name, home => $home, groups => [$name], shell => '' } if !$user;
    return { %{$user}, shell => own_shell($user), groups => [$user->{group} // $name, @{ $user->{groups} }] };
}

# This is what ct.users answers about the login of one account.
sub login_facts {
    my ($vmid, $name, $users, @homes) = @_;
    my $seen = read_started_sshd($vmid, $name, 20);
    my $home = choose_home($name, $users, @homes);
    return {
        missing     => [missing_for_ssh($seen)],
        manager     => scalar package_manager($seen),
        listens     => $seen->{listens},
        futurePort  => future_port($seen),
        sudoIgnores => flag(sudo_ignores_us($seen)),
        obstacles   => [login_obstacles($seen, account_to_check($name, $home->{path}, @{$users}))],
        home        => { path => $home->{path}, former => flag(defined $home->{uid}), taken => $home->{taken} },
    };
}

sub sudo_ignores_us {
    my ($seen) = @_;
    return $seen->{has}{sudo} && $seen->{said}{sudoers}{code} == 1;
}

1;
