using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Hosting.Channels;
using Synod.Hosting.Limits;

namespace Synod.Hosting.Tests.Serving;

/// <summary>The long request of a slow client waits on the disk while its budget is short.</summary>
public sealed class RequestSpillTests : IDisposable
{
    private const int MiB = 1 << 20;
    private const int Length = 6 * MiB;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-spill-");
    private readonly Pipe _input = new(new(pauseWriterThreshold: 0, useSynchronizationContext: false));
    private readonly byte[] _sent = new byte[Length];
    private readonly SpillFile _file;
    private readonly ByteBudget _budget;
    private readonly ClientChannel _channel;

    public RequestSpillTests()
    {
        new Random(1).NextBytes(_sent);
        _file = new SpillFile(_directory.CreateSubdirectory("data").FullName, NullLogger.Instance);
        _budget = new ByteBudget(Length) { Spill = _file };
        var connection = new DefaultConnectionContext { Transport = new Pipes(_input.Reader, new Pipe().Writer) };
        _channel = new(connection, new(MiB), new("test", NullLogger.Instance), TimeProvider.System);
    }

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    [Checklist("30")]
    public async Task A_slow_request_has_no_memory_until_its_last_bytes_arrive_and_leaves_the_next_one_unread()
    {
        var reading = await BeginAsync();
        await _input.Writer.WriteAsync(_sent.AsMemory(MiB..^1));
        await UntilAsync(() => _file.Bytes == Length);
        Assert.Equal(0, _budget.Bytes);

        await _input.Writer.WriteAsync(new byte[] { _sent[^1], 7 });
        await AssertArrivesAsync(reading);
        var next = new byte[1];
        Assert.True(await _channel.TryReadAsync(1, next));
        Assert.Equal([7], next);
    }

    [Fact]
    [Checklist("30")]
    public async Task A_request_returns_to_the_memory_when_the_disk_takes_no_more()
    {
        var reading = await BeginAsync();
        _directory.GetDirectories().Single().Delete(); // The file keeps its slots, but cannot grow.
        await _input.Writer.WriteAsync(_sent.AsMemory(MiB..^1));
        await UntilAsync(() => _budget.Bytes == Length);

        await _input.Writer.WriteAsync(_sent.AsMemory(^1..));
        await AssertArrivesAsync(reading);
    }

    [Fact]
    [Checklist("30")]
    public async Task The_request_of_a_client_that_leaves_is_discarded_without_a_wait_for_memory()
    {
        var reading = await BeginAsync();
        _budget.Take(2 * Length);
        await _input.Writer.CompleteAsync();
        await Assert.ThrowsAsync<EndOfStreamException>(() => reading.WaitAsync(Patience));
        Assert.Equal((2 * Length, 0), (_budget.Bytes, _file.Bytes));
    }

    [Fact]
    [Checklist("11")]
    public async Task A_request_that_the_disk_has_changed_ends_the_connection()
    {
        var reading = await BeginAsync();
        await _file.TryWriteAsync(slot: 0, offset: 0, new[] { (byte)~_sent[0] });
        await _input.Writer.WriteAsync(_sent.AsMemory(MiB..));
        await Assert.ThrowsAsync<IOException>(() => reading.WaitAsync(Patience));
        Assert.Equal((true, 0), (_channel.IsClosed, _file.Bytes));
    }

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(Patience);
        while (!condition())
        {
            await Task.Delay(5, deadline.Token);
        }
    }

    /// <summary>Sends the first mebibyte, and returns when it is on the disk.</summary>
    private async Task<Task<byte[]>> BeginAsync()
    {
        await _input.Writer.WriteAsync(_sent.AsMemory(..MiB));
        var reading = new SizedRequest(Length, _budget, ReserveAsync, () => _budget.Return(Length)).ReadAsync(_channel);
        await UntilAsync(() => (_budget.Bytes, _file.Bytes) == (0, MiB));
        return reading;
    }

    private async Task ReserveAsync(CancellationToken cancellation)
    {
        await _budget.WaitForTurnAsync(cancellation);
        _budget.Take(Length);
    }

    private async Task AssertArrivesAsync(Task<byte[]> reading)
    {
        var received = await reading.WaitAsync(Patience);
        Assert.True(received.AsSpan().SequenceEqual(_sent));
        Assert.Equal((Length, 0), (_budget.Bytes, _file.Bytes));
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
