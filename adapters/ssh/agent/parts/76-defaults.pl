
# ---- which server of nginx answers the names that no server lists ---------------------------------------------------------
# Without default_server that is the first one that nginx reads, and Debian's nginx reads conf.d before sites-enabled.

# Writes the address and port of a listen directive in one spelling: *:443, [::]:443, 10.0.0.1:80.
sub listen_socket {
    my ($where, @flags) = @_;
    my $socket = lc($where // '');
    $socket = "*:$socket" if $socket =~ /\A[0-9]+\z/x;
    $socket .= ':80' if $socket !~ /:[0-9]+\z/x;
    $socket =~ s/\A0[.]0[.]0[.]0:/*:/x;
    return (grep { $_ eq 'quic' } @flags) ? "$socket quic" : $socket;
}

# This pattern matches no name. Unlike a plain name, any number of servers may have it.
my $NO_NAME = '~^(?!)';

sub has_matching_braces {
    my ($text) = @_;
    my @ends = map { $_->[0] } statements($text);
    return (grep { $_ eq '{' } @ends) == (grep { $_ eq '}' } @ends);
}

# nginx reads these from the default server of a socket for all its sites, since it does not know the name yet.
my %FOR_WHOLE_SOCKET = map { $_ => 1 } qw(ssl http2 client_header_buffer_size client_header_timeout large_client_header_buffers
  ignore_invalid_headers merge_slashes underscores_in_headers);

# Such a server has its certificate from a file that it includes, or from the http block.
sub has_certificate_elsewhere {
    my ($server) = @_;
    return 0 if directives($server, 'ssl_certificate');
    return scalar grep { $_ eq 'ssl' || $_ eq 'quic' || $_ eq 'on' } map { @{ $_->{words} } } directives($server, 'listen', 'ssl');
}

# Returns the words of a directive that a catch-all shares with its server. The default server of a socket decides on the
# versions of TLS for all, so it needs the site's settings. Options of the socket itself may stand only once.
sub shared_with_catch_all {
    my ($directive, $server) = @_;
    my ($name, @words) = ($directive->{name}, @{ $directive->{words} });
    return if !@words || grep { !/\A[^\s"';{}\#\\]+\z/x } @words;
    return ($name, $words[0], grep { /\A(?:ssl|quic|http2|proxy_protocol)\z/x } @words) if $name eq 'listen';
    return ($name, @words) if $name =~ /\Assl_/x || $FOR_WHOLE_SOCKET{$name};
    return ($name, @words) if $name eq 'include' && ($words[0] =~ /ssl|tls/x || has_certificate_elsewhere($server));
    return;
}

# Returns, for each server of a site, one that stands before it and closes the connection. Each site brings its own, so none
# is the default when others go. They lack default_server, which stays free for a server that somebody else makes.
sub catch_all_servers {
    my ($text) = @_;
    return '' if !has_matching_braces($text);
    my $servers = '';
    for my $server (directives(blocks_of(statements($text)), 'server')) {
        # Its sockets may be in a file that it includes, and a catch-all without any would open port 80.
        next if !directives($server, 'listen') && directives($server, 'include');
        my @lines = grep { length } map { join ' ', shared_with_catch_all($_, $server) } @{ $server->{inside} };
        $servers .= 'server { ' . join('', map { "$_; " } @lines) . "server_name \"$NO_NAME\"; return 444; }\n";
    }
    return $servers && "# Requests for names that no site lists end here, unless another server is the default.\n$servers";
}

# Returns the first name of the default server of each socket, by socket. A server without a name gives ''.
sub default_servers {
    my ($reads) = @_;
    my (%first, %marked);
    for my $server (map { directives($_, 'server') } directives(nginx_tree($reads), 'http')) {
        my $name = lc((first_words($server, 'server_name'))[0] // '');
        my @listens = map { $_->{words} } directives($server, 'listen');
        for my $words (@listens ? @listens : ['80']) {
            my $socket = listen_socket(@{$words});
            $first{$socket} //= $name;
            $marked{$socket} //= $name if grep { $_ eq 'default_server' || $_ eq 'default' } @{$words};
        }
    }
    return { %first, %marked };
}

# Once a server listens on one address, nginx no longer looks there among those that listen on all addresses.
sub must_not_hide_servers {
    my ($args, $before, $after, $what) = @_;
    for my $socket (grep { !exists $before->{$_} } sort keys %{$after}) {
        my $everywhere = $socket =~ s/\A[0-9.]+:/*:/rx =~ s/\A\[[^\]]*\]:/[::]:/rx;
        next if !exists $before->{$everywhere};
        my ($one, $all) = map { visible($_, 100) } $socket, $everywhere;
        fault('conflict', $what, "its template listens on $one, so the sites that listen on $all would no longer answer at that address",
            "take the address out of listen in the template, or in CT $args->{vmid} let another server listen on $one first");
    }
    return;
}

# Ends the call if the site would take the requests for unlisted names from a server that somebody else made. The part with
# https counts from the first step on, so that no certificate is used up for a site that is refused afterwards.
sub must_keep_default_servers {
    my ($args, $reads, $what) = @_;
    my $text = site_text({ %{$args}, https => 1 });
    # Where the braces do not match, the other servers cannot be told apart. nginx refuses such a site in better words.
    return if !has_matching_braces($text);
    fault('refused', $what, 'its template has default_server, so it would get all requests for names that no site lists', 'take default_server out of the template')
      if grep { /\Adefault(?:_server)?\z/x } values_in($text, 'listen');
    my %files = (%{ $reads->{files} }, site_file($args->{domain}) => $text);
    my ($before, $after) = (default_servers($reads), default_servers({ %{$reads}, files => \%files }));
    must_not_hide_servers($args, $before, $after, $what);
    my @taken = grep { $after->{$_} ne $before->{$_} && $before->{$_} ne $NO_NAME && !$reads->{files}{ site_file($before->{$_}) } } sort keys %{$before};
    return if !@taken;
    my $name = $before->{ $taken[0] };
    my $server = $name =~ /[a-z0-9]/x ? visible($name, 100) : 'the server without a name';
    my $sockets = visible(join(' and ', grep { $before->{$_} eq $name } @taken), 200);
    return fault('conflict', $what, "it would get all requests on $sockets for names that no site lists, and those go to $server now",
        "in CT $args->{vmid}, add default_server to the listen lines of $server for $sockets");
}
