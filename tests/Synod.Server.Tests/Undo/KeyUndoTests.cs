using Google.Protobuf;
using Synod.Client.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.Server.Tests.Undo;

[Trait("Category", "Slow")]
public sealed class KeyUndoTests : UndoTest
{
    private EtcdClient Client => field ??= new([new Uri($"http://{Endpoint}")], TimeSpan.FromMinutes(1));

    [Fact]
    public async Task Only_missing_keys_return_until_a_flag_asks_for_more()
    {
        await PutAsync("app/old=1", "app/gone=0", "other=1");
        await SynodAsync($"compact {await PutAsync("app/same=1")}");
        await PutAsync("app/changed=0", "app/changed=1");
        await SynodAsync("del app/gone");
        await PutLeasedAsync("app/lock");
        await BackUpAsync();
        await SynodAsync("del --all");
        var before = await PutAsync("app/same=1", "app/changed=2", "app/new=2");
        await PutLeasedAsync("app/holder");

        Assert.Contains("--yes", await RunUndoAsync("--prefix app/", exitCode: 1), StringComparison.Ordinal);
        Assert.Equal("create 1, equal 1, changed 1, newer 1, leased 2", await PlanAsync("--prefix app/"));
        Assert.Equal("create 1", await UndoAsync("--prefix app/"));
        Assert.Equal("app/changed=2 app/holder= app/new=2 app/old=1 app/same=1", await AllAsync());
        Assert.True((await Client.RangeAsync(new() { Key = Bytes("app/old") }, Deadline)).Kvs[0].ModRevision > before);

        Assert.Equal("replace 1, delete 1", await UndoAsync("--prefix app/ --replace --delete"));
        Assert.Equal("app/changed=1 app/holder= app/old=1 app/same=1", await AllAsync());
        Assert.Equal("create 1", await UndoAsync("--exact other"));
    }

    [Fact]
    public async Task The_plan_says_that_a_prefix_without_a_slash_covers_its_neighbours()
    {
        await PutAsync("app/a=1");
        await BackUpAsync();

        Assert.Contains("app2/a", await RunUndoAsync("--prefix app --dry-run"), StringComparison.Ordinal);
        Assert.DoesNotContain("also covers", await RunUndoAsync("--prefix app/ --dry-run"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_after_the_plan_stays_and_the_rest_of_its_transaction_is_made()
    {
        await PutAsync("app/a=1", "app/b=1", "app/c=1", "app/d=1", "app/e=1");
        await BackUpAsync();
        await SynodAsync("del --all");
        await PutAsync("app/b=2", "app/new=2");
        AfterPlan = () => PutAsync("app/a=3", "app/b=3", "app/new=3", "app/e=1");

        Assert.Equal("create 3, conflict 3", await UndoAsync("--prefix app/ --replace --delete", exitCode: 1));
        Assert.Equal("app/a=3 app/b=3 app/c=1 app/d=1 app/e=1 app/new=3", await AllAsync());
    }

    [Fact]
    public async Task A_revision_is_a_source_until_it_is_compacted()
    {
        await PutLeasedAsync("app/lock");
        var revision = await PutAsync("app/a=1", "app/b=1");
        await SynodAsync("del --all");

        Assert.Equal("create 2", CountsOf(await SynodAsync($"undo --rev {revision} --prefix app/ --yes --json")));
        Assert.Equal("app/a=1 app/b=1", await AllAsync());

        await SynodAsync($"compact {revision + 1}");
        Assert.Contains(
            "the history lacks", await SynodAsync($"undo --rev {revision} --prefix app/ --yes", exitCode: 1),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_source_without_the_part_deletes_nothing()
    {
        await BackUpAsync();
        await PutAsync("app/a=1");

        Assert.Contains(
            "the source has no", await RunUndoAsync("--prefix app/ --delete --yes", 1), StringComparison.Ordinal);
        Assert.Equal("app/a=1", await AllAsync());
    }

    [Fact]
    public async Task A_file_that_is_damaged_anywhere_changes_nothing()
    {
        await PutAsync("app/a=1");
        await BackUpAsync();
        await SynodAsync("del --all");
        var whole = await File.ReadAllBytesAsync(Backup, Deadline);

        for (var at = 0; at < whole.Length; at += 7)
        {
            byte[] flipped = [.. whole[..at], (byte)(whole[at] ^ 1), .. whole[(at + 1)..]];
            foreach (var damaged in new[] { flipped, whole[..at] })
            {
                await File.WriteAllBytesAsync(Backup, damaged, Deadline);
                Assert.Contains(
                    "nothing was changed", await RunUndoAsync("--prefix app/ --yes", 1), StringComparison.Ordinal);
            }
        }
        Assert.Equal("", await AllAsync());
    }

    [Fact]
    public async Task The_first_format_of_backups_is_a_source()
    {
        Backup = Release.PathOf("format-1.backup");

        Assert.Equal("create 1", await UndoAsync("--exact key"));
        Assert.Equal("create 1", await UndoAsync("--prefix hash"));
        Assert.Equal("expired 1", await UndoAsync("--prefix expiring"));
        Assert.Equal("create 2", await UndoAsync("--bucket bucket"));

        Assert.Equal("key=value", await AllAsync());
        using var http = new HttpClient();
        Assert.Equal(new string('c', 20_000), await http.GetStringAsync($"http://{S3Address}/bucket/object", Deadline));
    }

    [Fact]
    public async Task A_name_cannot_send_commands_to_the_terminal()
    {
        await PutAsync("app/\e[2J=1");
        await BackUpAsync();

        Assert.Contains(@"1  equal: app/\x1b[2J", await RunUndoAsync("--prefix app/"), StringComparison.Ordinal);
    }

    public override ValueTask DisposeAsync()
    {
        Client.Dispose();
        return base.DisposeAsync();
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    /// <returns>The last revision.</returns>
    private async Task<long> PutAsync(params string[] pairs)
    {
        var revision = 0L;
        foreach (var pair in pairs.Select(static each => each.Split('=')))
        {
            revision = (await Client.PutAsync(new() { Key = Bytes(pair[0]), Value = Bytes(pair[1]) }, Deadline))
                .Header.Revision;
        }
        return revision;
    }

    private async Task PutLeasedAsync(string key)
    {
        var lease = await Client.CallAnyAsync(
            static (invoker, options) => new Lease.LeaseClient(invoker).LeaseGrantAsync(new() { TTL = 600 }, options),
            isChange: true, Deadline);
        await Client.PutAsync(new() { Key = Bytes(key), Lease = lease.ID }, Deadline);
    }

    private async Task<string> AllAsync() => string.Join(
        ' ',
        from pair in (await Client.RangeAsync(new() { Key = Bytes("\0"), RangeEnd = Bytes("\0") }, Deadline)).Kvs
        select $"{pair.Key.ToStringUtf8()}={pair.Value.ToStringUtf8()}");
}
