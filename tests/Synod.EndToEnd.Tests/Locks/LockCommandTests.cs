using Synod.Client;
using Synod.EndToEnd.Tests.Security;

namespace Synod.EndToEnd.Tests.Locks;

/// <summary><c>synod lock</c> in shell scripts.</summary>
public sealed class LockCommandTests(ITestOutputHelper output) : IAsyncLifetime
{
    /// <summary>All processes of the job that <c>hold</c> starts share a lock on the file <c>alive</c>.</summary>
    private const string Functions = """
        cd "$WORK"
        lock() { "$PROGRAM" lock "$@"; echo "exit $?"; }
        await() { until [ -s "$1" ]; do sleep 0.1; done; }
        hold() {
          rm -f ready
          setsid "$PROGRAM" lock --ttl ${2:-10s} job -- sh -c "exec 9>alive; flock 9; echo \$PPID >guard; $1" &
          holder=$!
          await ready
        }
        stubborn='trap "" TERM; (setsid sh -c "echo >ready; sleep 100" &); sleep 100 & wait'
        polite='trap "echo asked; exit" TERM; sleep 100 & echo >ready; wait'
        next() { etcdctl --endpoints "$SYNOD_ENDPOINTS" lock job -- flock -n alive echo alone; }

        """;

    private TestCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await TestCluster.StartAsync(output, 1);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData("kill -KILL -$holder", 137)]
    [InlineData("kill -STOP $holder", 124)]
    [InlineData("kill -KILL $(cat guard)", 124)]
    [InlineData("kill -STOP $(cat guard); kill -USR1 $holder", 138)]
    public Task No_process_is_left_when_the_lock_passes(string fault, int exitCode) => ExpectAsync(
        $"""hold "$stubborn"; {fault}; next; kill -CONT $holder; wait $holder; echo $?""", $"alone\n{exitCode}");

    [Fact]
    public Task The_guard_has_another_name_and_the_kernel_acts_if_both_are_killed() => ExpectAsync(
        """
        hold 'sleep 100 & trap "echo >watched" USR1; echo >ready; wait; wait'
        kill -USR1 $holder; await watched
        cat /proc/$(cat guard)/comm; grep -c synod /proc/$(cat guard)/cmdline
        kill -STOP $holder; kill -KILL $(cat guard) $holder; next
        """,
        "lock-guard\n0\nalone");

    /// <summary>Like ssh, the job closes unknown descriptors. Each tie shows as two descriptors with O_ASYNC.</summary>
    [Theory]
    [InlineData("exec python3 job.py", 1)]
    [InlineData("timeout 100 python3 job.py; :", 2)]
    [InlineData("(setsid python3 job.py &); sleep 100", 2)]
    public Task The_kernel_also_kills_processes_that_leave_the_group_or_close_their_files(string job, int ties) =>
        ExpectAsync(
            $"""
            echo 'import os, time; os.closerange(10, 999); os.system("echo >ready"); time.sleep(100)' >job.py
            hold '{job}'
            until [ $(cat /proc/$(cat guard)/fdinfo/* | grep -c '^flags.*2....$') = {2 * ties} ]; do sleep 0.1; done
            kill -STOP $holder; kill -KILL $(cat guard) $holder; next
            """,
            "alone");

    [Fact]
    public Task A_daemon_that_is_ended_after_its_command_is_named() => ExpectAsync(
        """lock job -- sh -c '(setsid sleep 100 &); exit 3' 2>&1 | sed 's/(process [0-9]*).*//'""",
        "synod: ended what the command had left running: sleep \nexit 3");

    [Fact]
    public Task A_holder_that_is_cut_off_asks_the_command_to_end() => ExpectAsync(
        $"""hold "$polite" 30s; kill -STOP {_cluster.Nodes[0].ProcessId}; wait $holder; echo $?""", "asked\n124");

    [Fact]
    public Task A_command_gets_no_time_beside_the_next_holder_if_its_key_is_deleted() => ExpectAsync(
        """hold "$polite" 1h; "$PROGRAM" del --prefix job/ >&2; wait $holder; echo $?""", "124");

    [Fact]
    public Task The_shell_runs_a_script_that_names_no_interpreter() => ExpectAsync(
        """
        mkdir bin; echo 'echo "<$1>"; exit 3' >bin/plain; chmod +x bin/plain
        PATH=$PWD/bin:$PATH; lock job -- plain 'a $b' <&-
        """,
        "<a $b>\nexit 3");

    [Fact]
    public Task Ctrl_C_also_ends_the_calling_script() => ExpectAsync(
        """
        python3 - <<'END'
        import os, pty, signal
        shell, terminal = pty.fork()
        if shell == 0:
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            os.execlp("bash", "bash", "-c", 'echo @ >mark; "$PROGRAM" lock job -- cat mark -; exit 0')
        while b"@" not in os.read(terminal, 100):
            pass
        os.write(terminal, b"\3")
        print(os.waitstatus_to_exitcode(os.wait()[1]))
        END
        lock --no-wait job -- true
        """,
        "-2\nexit 0");

    [Fact]
    public Task The_command_runs_as_it_would_without_the_lock() => ExpectAsync(
        """
        echo in | lock --ttl 9s job -- sh -c 'cat; printf "<%s>" "$@"; exit 7' sh @a '' 'b c' --ttl --help -- '[x]'
        odd=$(printf 'a\377'); ODD=$odd lock job -- sh -c 'printf %s "$1$ODD" | od -An -tx1' sh "$odd"
        env --default-signal nohup "$PROGRAM" lock job -- grep -E 'Sig(Ign|Blk)' /proc/self/status | cut -f2
        lock job -- ./missing; lock job -- /; lock job true; lock --once-per 24 job -- true
        hold 'trap "exit 9" TERM; echo >ready; sleep 100 & wait'; kill $holder; wait $holder; echo $?
        """,
        "in\n<@a><><b c><--ttl><--help><--><[x]>exit 7\n 61 ff 61 ff\nexit 0\n0000000000000000\n0000000000000001\n"
        + "exit 127\nexit 126\nexit 2\nexit 2\n9");

    [Fact]
    public Task The_command_reads_the_terminal_and_gets_one_signal_for_a_key() => ExpectAsync(
        """
        python3 - <<'END'
        import os, pty, signal
        job = 'trap "n=x\\$n" INT; trap "e=1" USR1; read a </dev/tty; echo "<$a>"; until [ $e ]; do sleep 0.1; '
        job += 'echo "<$n>"; done; exit ${#n}'
        holder, terminal = pty.fork()
        if holder == 0:
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            os.execl(os.environ["PROGRAM"], "synod", "lock", "job", "--", "sh", "-c", job)
        for keys, answer in (b"hello\n", b"<hello>"), (b"\3", b"<x"):
            os.write(terminal, keys)
            seen = b""
            while answer not in seen:
                seen += os.read(terminal, 100)
        os.kill(holder, signal.SIGUSR1)
        print(os.wait()[1] >> 8)
        END
        """,
        "1");

    [Fact]
    public async Task It_shares_the_queue_and_the_tokens_of_ILocks()
    {
        await using var client = new SynodClient(_cluster.Endpoints);
        var held = await client.Locks.AcquireAsync("job");
        await ExpectAsync(
            """
            places() { etcdctl --endpoints "$SYNOD_ENDPOINTS" get --prefix job/ | grep -c job; }
            lock --no-wait job -- echo ran
            "$PROGRAM" lock job -- echo ran &
            until [ $(places) = 2 ]; do sleep 0.1; done
            kill $!; wait $!; echo $?; places
            """,
            "exit 75\n143\n1");
        await held.DisposeAsync();
        await ExpectAsync($"lock --no-wait job -- sh -c 'test $SYNOD_TOKEN -gt {held.FencingToken}'", "exit 0");
    }

    [Fact]
    public Task Three_calls_run_once_in_a_period_also_if_the_run_is_long_and_fails() => ExpectAsync(
        """
        daily() { lock --once-per 24h job -- "$@"; }
        last() { etcdctl --endpoints "$SYNOD_ENDPOINTS" put job.last-$1 $(date -u -d "$2" +%FT%TZ) >&2; }
        for machine in 1 2 3; do
          daily timeout 100 sh -c 'until [ $(wc -l <ends) = 2 ]; do sleep 0.1; done; exit 5' >>ends &
        done
        wait; cat ends; daily echo again; next
        last run '23 hours ago'; daily echo early
        last skip '23 hours ago'; daily echo summer
        last run '3 days'; daily echo future
        """,
        "exit 0\nexit 0\nexit 5\nexit 0\nalone\nexit 0\nsummer\nexit 0\nexit 125");

    [Fact]
    public Task The_calls_behind_a_hanging_run_get_one_run() => ExpectAsync(
        """
        often() { lock --once-per 2s job -- "$@" >/dev/null; }
        waiting() { etcdctl --endpoints "$SYNOD_ENDPOINTS" get --prefix --keys-only job/ | grep -c job/; }
        often timeout 100 sh -c 'echo >began; until [ -e go ]; do sleep 0.1; done' &
        await began
        for call in 2 3 4; do
          sleep 2; often sh -c 'echo run >>runs' &
          until [ $(waiting) = $call ]; do sleep 0.1; done
        done
        echo >go; wait; cat runs
        """,
        "run");

    [Fact]
    public async Task It_logs_in_over_TLS_and_keeps_the_password()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        await secured.AdministerAsync(
            "user add cron:word", "role add jobs", "role grant-permission jobs --prefix readwrite jobs/",
            "user grant-role cron jobs");
        await ExpectAsync(
            $"""
            export SYNOD_ENDPOINTS={secured.Https} SYNOD_CACERT={secured.Files}/ca.crt SYNOD_USER=cron:word
            export SYNOD_CERT={secured.Files}/bob.crt SYNOD_KEY={secured.Files}/bob.key
            lock --once-per 1h jobs/a -- printenv SYNOD_USER
            lock --keep-user jobs/a -- printenv SYNOD_USER
            lock other -- echo ran
            """,
            "exit 1\ncron:word\nexit 0\nexit 125");
    }

    private async Task ExpectAsync(string script, string expected)
    {
        RunningCommand.Need("etcdctl", "etcd-client");
        var result = await RunningCommand.RunAsync(
            "sh", ["-c", Functions + script],
            [
                ("PROGRAM", await SynodExecutable.PathAsync()), ("WORK", _cluster.TemporaryDirectory),
                ("SYNOD_ENDPOINTS", _cluster.Endpoints), ("ETCDCTL_API", "3"),
            ],
            "");
        output.WriteLine(result.Everything);
        Assert.Equal(expected + "\n", result.Output);
    }
}
