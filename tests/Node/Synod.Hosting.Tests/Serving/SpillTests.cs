using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Hosting.Channels;
using Synod.Hosting.Limits;
using Synod.Transport.Tests.World;

namespace Synod.Hosting.Tests.Serving;

/// <summary>The bytes of a slow client wait on the disk while their budget is short.</summary>
public sealed class SpillTests : IDisposable
{
    private const int MiB = 1 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-spill-");
    private readonly SpillFile _file;

    public SpillTests() => _file = new SpillFile(_directory.FullName, NullLogger.Instance);

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Queues_that_share_the_file_return_their_own_bytes_in_order_and_leave_nothing()
    {
        var random = new Random(1);
        var queues = Enumerable.Range(0, 3)
            .Select(_ => (Real: new SpillQueue(_file), Model: new List<byte>())).ToList();
        for (var step = 0; step < 300; step++)
        {
            var (real, model) = queues[random.Next(queues.Count)];
            var bytes = new byte[random.Next(1, 100_000)];
            if (model.Count == 0 || random.Next(3) == 0)
            {
                random.NextBytes(bytes);
                Assert.Equal(bytes.Length, await real.AddAsync(bytes));
                model.AddRange(bytes);
                continue;
            }
            var count = await real.TakeAsync(bytes);
            Assert.True(count > 0 && bytes.AsSpan(0, count).SequenceEqual(model[..count].ToArray()));
            model.RemoveRange(0, count);
            Assert.Equal(model.Count, real.Bytes);
        }
        queues.ForEach(static queue => queue.Real.Dispose());
        Assert.Equal((0, 0), (_file.Bytes, _directory.GetFiles().Length));
    }

    [Fact]
    [Checklist("11")]
    public async Task Bytes_that_the_disk_has_changed_are_not_returned()
    {
        using var queue = new SpillQueue(_file);
        await queue.AddAsync(new byte[100]);
        await _file.TryWriteAsync(slot: 0, offset: 50, new byte[] { 1 });
        await Assert.ThrowsAsync<IOException>(() => queue.TakeAsync(new byte[10]).AsTask());
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    [Checklist("30")]
    public async Task A_client_that_stops_reading_frees_its_memory_and_gets_all_answers(bool isShared, bool hasDisk)
    {
        var log = new CollectedLog(static () => { });
        var missing = new SpillFile(Path.Combine(_directory.FullName, "missing"), log);
        var budget = new ByteBudget(MiB) { Spill = hasDisk ? _file : missing };
        var (channel, client) = Connect(budget);
        var answers = new byte[3 * MiB];
        new Random(1).NextBytes(answers);
        Send(channel, answers.AsMemory(0, 2 * MiB), isShared);
        await UntilAsync(() => hasDisk ? budget.Bytes == 0 : log.CountOf("Slow") > 0);
        Assert.False(channel.Outbox.HasRoom());
        Send(channel, answers.AsMemory(2 * MiB), isShared);

        var received = new byte[answers.Length];
        await client.AsStream().ReadExactlyAsync(received).AsTask().WaitAsync(Patience);
        Assert.True(received.AsSpan().SequenceEqual(answers));
        await UntilAsync(() => (channel.Outbox.UnsentBytes, budget.Bytes, _file.Bytes) == (0, 0, 0));
    }

    [Fact]
    [Checklist("30")]
    public async Task The_answers_of_a_disconnected_client_leave_the_disk()
    {
        var budget = new ByteBudget(MiB) { Spill = _file };
        var (channel, _) = Connect(budget);
        Send(channel, new byte[2 * MiB], isShared: false);
        await UntilAsync(() => _file.Bytes > MiB);
        channel.Abort(null);
        await UntilAsync(() => (channel.Outbox.UnsentBytes, budget.Bytes, _file.Bytes) == (0, 0, 0));
    }

    private static (ClientChannel Channel, PipeReader Client) Connect(ByteBudget budget)
    {
        var output = new Pipe(new(useSynchronizationContext: false));
        var connection = new DefaultConnectionContext { Transport = new Pipes(new Pipe().Reader, output.Writer) };
        return (new(connection, budget, new("test", NullLogger.Instance), TimeProvider.System), output.Reader);
    }

    private static void Send(ClientChannel channel, ReadOnlyMemory<byte> message, bool isShared)
    {
        if (isShared)
        {
            channel.Outbox.AddShared(message);
        }
        else
        {
            channel.Outbox.Add(message.Span);
        }
        channel.Outbox.Flush();
    }

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(Patience);
        while (!condition())
        {
            await Task.Delay(5, deadline.Token);
        }
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
