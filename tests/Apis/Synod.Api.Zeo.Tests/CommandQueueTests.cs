using System.Threading.Channels;
using Synod.Api.Zeo.Connections;
using Synod.Engine.Requests;

namespace Synod.Api.Zeo.Tests;

/// <summary>The window has room for one long command. The tests tell commands apart by their lengths.</summary>
public sealed class CommandQueueTests
{
    private const int Long = 200_000;
    private const int Short = 20;

    private readonly CommandWindow _window = new(1 << 19);
    private readonly Channel<CommandRequest> _submitted = Channel.CreateUnbounded<CommandRequest>();

    [Fact]
    public async Task Clients_take_turns_and_a_failure_also_makes_room()
    {
        var first = Client([Long, Long + 1, Long + 2]);
        Client([Long + 3]);
        var emptied = first.WaitUntilEmptyAsync();
        (await NextAsync(Long)).Fail(Failure.TimedOut);
        (await NextAsync(Long + 1)).Applied(null!, null!);
        var other = await NextAsync(Long + 3);
        Assert.False(emptied.IsCompleted);
        other.Applied(null!, null!);
        await NextAsync(Long + 2);
        await emptied;
    }

    [Fact]
    public async Task A_short_command_passes_only_the_long_ones_of_other_clients()
    {
        Client([Long, Long + 1, Short]);
        Client([Short + 1]);
        var first = await NextAsync(Long);
        await NextAsync(Short + 1);
        first.Applied(null!, null!);
        await NextAsync(Long + 1);
        await NextAsync(Short);
    }

    [Fact]
    public async Task A_closed_connection_discards_its_pieces_and_submits_its_abort()
    {
        using var closed = new CancellationTokenSource();
        Client([Long, Long + 1, Long + 2, Short], closed.Token);
        await closed.CancelAsync();
        await NextAsync(Long);
        await NextAsync(Short);
    }

    private CommandQueue Client(int[] lengths, CancellationToken closed = default)
    {
        var queue = new CommandQueue(_window, request => _submitted.Writer.TryWrite(request), closed);
        Array.ForEach(lengths, length => queue.Add(new byte[length], static _ => { }, static _ => { }));
        return queue;
    }

    private async Task<CommandRequest> NextAsync(int length)
    {
        var request = await _submitted.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(length, request.Command.Length);
        return request;
    }
}
