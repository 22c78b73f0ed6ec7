using System.Text;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Members;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Scripts;
using Synod.Hosting.Limits;

namespace Synod.Api.Redis.Tests.Members;

/// <summary>The relay moves only on request, so messages wait.</summary>
public sealed class WaitingMessagesTests
{
    private readonly RelayNetwork _network = new();
    private readonly MemberMessages _members;
    private readonly Publisher _publisher;

    public WaitingMessagesTests()
    {
        _members = new MemberMessages(_network[0], new ByteBudget(8 << 20));
        _publisher = new Publisher(_members);
        _network[0].Attach(_members, "");
    }

    [Fact]
    public async Task Pipelines_of_many_connections_share_one_limit()
    {
        var command = Command.Of(2, 0, "publish"u8.ToArray(), "c"u8.ToArray(), new byte[4000]);
        var batches = Enumerable.Range(0, 100).Select(_ => new PublishBatch(_publisher)).ToList();
        var added = batches.Sum(batch => Enumerable.Range(0, 60).Count(_ => batch.TryAdd(command)));
        Assert.InRange(added * command.Bytes.Length, 1 << 20, 3 << 20);
        _network.Run();
        foreach (var batch in batches)
        {
            await batch.EndAsync(new ReplyWriter(new AnswerBuffer(1 << 20)));
        }
        Assert.True(batches[0].TryAdd(command));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Each_loss_of_the_majority_has_its_own_time_to_wait()
    {
        _network.Isolate(0);
        _network.Run();
        Assert.False(await _publisher.WaitForMajorityAsync(isTimeShared: true));
        _network.ConnectAll();
        _network.Isolate(0);
        _network.Run();
        var waiting = _publisher.WaitForMajorityAsync(isTimeShared: true).AsTask();
        Assert.False(waiting.IsCompleted);
        _network.ConnectAll();
        await waiting;
    }

    [Theory]
    [InlineData("redis.call('Publish', 'c', 1)", true)]
    [InlineData("redis.call(\"SPUBLISH\", 'c', 1)", true)]
    [InlineData("redis.call('hset', KEYS[1], 'published', 1) -- publish later", false)]
    public void Only_a_script_that_names_the_command_waits_for_a_majority(string script, bool waits) =>
        Assert.Equal(waits, ScriptCommands.MentionsPublish(Encoding.ASCII.GetBytes(script)));

    [Fact]
    public void An_entry_that_is_added_again_counts_as_new()
    {
        var cache = new SharedCache(
            _members, (MemberMessage.KeepCursor, MemberMessage.FindCursor), Encoding.ASCII.GetString,
                new(bytesMax: 600));
        Array.ForEach(["a", "b", "a", "c"], name => cache.AddHere(Encoding.ASCII.GetBytes(name)));
        Assert.True(cache.FindAsync("a").AsTask().IsCompleted);
        Assert.False(cache.FindAsync("b").AsTask().IsCompleted);
    }
}
