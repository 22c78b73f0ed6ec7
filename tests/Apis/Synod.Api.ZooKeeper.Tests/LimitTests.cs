using Synod.Hosting.Backup;

namespace Synod.Api.ZooKeeper.Tests;

public sealed class LimitTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    private static readonly string s_megabyte = new('x', 1_000_000);

    [Fact]
    public async Task A_client_that_does_not_read_holds_little_memory_and_frees_it_when_it_leaves()
    {
        using var other = await server.OpenAsync();
        await other.RunAsync(Call.Create("/large", data: s_megabyte));
        using (var stalled = await server.OpenAsync())
        {
            await stalled.SendAsync([.. Enumerable.Repeat(Call.Get("/large"), 1000)]);
            await ServerUnderTest.UntilAsync(() => Task.FromResult(server.Api.Answers.Bytes >= 1 << 20));
            await other.RunAsync(Call.Get("/large"), Call.Set("/large", s_megabyte));
            Assert.InRange(server.Api.Answers.Bytes, 0, 4 << 20);
        }
        await ServerUnderTest.UntilAsync(
            () => Task.FromResult(server.Api.Answers.Bytes + server.Api.Requests.Bytes == 0));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_member_with_a_lower_limit_for_requests_applies_the_long_writes_of_another()
    {
        await using ServerUnderTest strict = new(),
            generous = new() { Settings = new() { RequestBytesMax = ZooKeeperOptions.RequestBytesMost } };
        await ServerUnderTest.StartClusterAsync(generous, strict);
        using RawClient writer = await generous.OpenAsync(), reader = await strict.OpenAsync();
        var data = new string('x', ZooKeeperOptions.RequestBytesMost - 25);
        await writer.RunAsync(Call.Create("/long"), Call.Set("/long", data));
        Assert.Equal(data, (await reader.RunAsync(new(OpCode.Sync, "/"), Call.Get("/long"))).Text);
        await reader.Stream.WriteAsync(Call.Set("/long", data).ToFrame(9).AsMemory(0, 100));
        await strict.WaitForLineAsync("7340032 bytes, and the limit is 1048575 (--zookeeper-max-request-bytes)");
        Assert.Equal(1, strict.Api.Clients.Requests.Refusals.Count);
    }

    [Fact]
    public async Task A_reply_above_the_limit_is_refused()
    {
        using var client = await server.OpenAsync();
        await client.RunAsync(Call.Create("/repeated", data: s_megabyte));
        var reads = Call.Multi([.. Enumerable.Repeat(Call.Get("/repeated"), 10_000)]) with { Op = OpCode.MultiRead };
        Assert.Equal(ErrorCode.Marshalling, await client.ErrorAsync(reads));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Watches_are_refused_above_their_share_and_end_with_their_connection()
    {
        using (var client = await server.OpenAsync())
        {
            var count = 0;
            while (await client.ErrorAsync(Call.Exists($"/{count}{s_megabyte}", watch: true)) == ErrorCode.NoNode)
            {
                Assert.InRange(++count, 0, server.Api.Store.WatchShare.BytesMax / s_megabyte.Length);
            }
            await client.SendAsync(new Call(OpCode.SetWatches, 0L, 0, new[] { $"/restored{s_megabyte}" }, 0));
            Assert.Null(await client.ReceiveAsync());
        }
        await ServerUnderTest.UntilAsync(() => Task.FromResult(server.Api.Store.WatchShare.Used!() == 0));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task After_a_restore_zxids_and_session_ids_are_above_the_lost_ones()
    {
        using var backup = new MemoryStream();
        await using var old = new ServerUnderTest();
        await old.InitializeAsync();
        using var holder = await old.OpenAsync();
        await holder.RunAsync(Call.Create("/saved"));
        await old.Host.BackupAsync(backup);
        var lost = await holder.RunAsync(Call.Create("/lock", CreateMode.Ephemeral));

        await using var restored =
            new ServerUnderTest { Settings = new() { SweepInterval = TimeSpan.FromSeconds(0.1) } };
        backup.Position = 0;
        BackupFile.Restore(backup, restored.Options);
        await restored.InitializeAsync();
        using var resumed = new RawClient(restored.Port);
        Assert.NotNull(await resumed.HandshakeAsync(holder.Session, holder.Password, lost.Zxid));
        Assert.Equal(0, resumed.Session); // Otherwise it would believe that it has the lock.
        using var next = await restored.OpenAsync();
        Assert.True(next.Session > lost.Zxid);
        await next.RunAsync(Call.Exists("/saved"), Call.CreateTtl("/ttl", 1));
        await ServerUnderTest.UntilAsync(async () => await next.ErrorAsync(Call.Exists("/ttl")) == ErrorCode.NoNode);
    }
}
