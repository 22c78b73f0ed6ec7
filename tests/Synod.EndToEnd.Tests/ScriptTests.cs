namespace Synod.EndToEnd.Tests;

/// <summary>In a shell script, the commands move bytes unchanged, and destroy only what was named.</summary>
[Trait("System", "Linux")]
public sealed class ScriptTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Functions = """
        cd "$WORK"
        synod() { "$PROGRAM" "$@"; }
        refused() { why=$1; shift; ! synod "$@" 2>why >&2 && grep -q -e "$why" why || echo "not refused: $*"; }

        """;

    private readonly string _sockets = Directory.CreateTempSubdirectory("synod-redis-").FullName;
    private TestCluster _cluster = null!;

    public async ValueTask InitializeAsync() =>
        _cluster = await TestCluster.StartAsync(output, 1, "--listen-redis-urls", $"unix://{_sockets}/redis");

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Directory.Delete(_sockets, recursive: true);
    }

    [Fact]
    public Task Bytes_come_back_as_they_were() => ExpectAsync(
        """
        export LANG=de_DE.ISO-8859-1
        printf '\357\273\277\377\000\r\n\342\202\254' >value
        synod put k <value >&2; synod get k --raw | cmp - value
        synod get k | od -An -tx1
        printf 'SET "\\xfe" "\\xff"' | synod register import - >&2; synod register scan | od -An -tx1
        synod put k € >&2; synod get k --json | grep -c €
        refused 'argument 2 is not UTF-8' del "$(printf 'k\377')"
        refused 'no key other' get other --raw
        """,
        " 6b 0a ef bb bf ff 00 0d 0a e2 82 ac 0a\n fe 0a\n1");

    [Fact]
    public Task An_empty_variable_destroys_nothing() => ExpectAsync(
        """
        synod put k kept >&2
        refused --all del --prefix "$UNSET"
        refused --all del --prefix $UNSET
        refused 'standard input is empty' put k </dev/null
        synod get k --raw; echo
        synod del --all
        """,
        "kept\n1 key deleted, revision 3");

    [Fact]
    public Task Only_a_plain_file_is_replaced() => ExpectAsync(
        """
        mkfifo pipe; echo kept >file; ln -s file link
        refused 'name a plain file' backup pipe --force
        refused 'name a plain file' snapshot save link --force
        refused 'name a plain file' register export . --force
        refused 'standard output' register export -
        refused 'more than' init --config-file /dev/zero
        test -p pipe && test -L link && cat link
        """,
        "kept");

    [Fact]
    [Trait("Category", "System")]
    public Task An_import_leaves_a_real_Redis_alone()
    {
        RunningCommand.Need("redis-check-rdb", "redis-tools");
        return ExpectAsync(
            """
            ln -s "$(command -v redis-check-rdb)" redis-server # The name makes this program the server.
            timeout 100 ./redis-server --port 0 --unixsocket old.sock --save '' >&2 & old=$!
            until redis-cli -s old.sock set color new >&2; do sleep 0.1; done
            echo 'SET color old' >commands
            refused 'is not Synod' register import commands --endpoints "unix://$PWD/old.sock"
            redis-cli -s old.sock get color; kill $old
            """,
            "new");
    }

    private async Task ExpectAsync(string script, string expected)
    {
        var result = await RunningCommand.RunAsync(
            "sh", ["-c", Functions + script],
            [
                ("PROGRAM", await SynodExecutable.PathAsync()), ("WORK", _cluster.TemporaryDirectory),
                ("SYNOD_ENDPOINTS", _cluster.Endpoints), ("SYNOD_REDIS_ENDPOINTS", $"unix://{_sockets}/redis"),
            ],
            "");
        output.WriteLine(result.Everything);
        Assert.Equal(expected + "\n", result.Output);
    }
}
