using System.Net;
using System.Net.Sockets;
using Synod.Hosting.Http;
using Synod.Hosting.Threads;

namespace Synod.Hosting.Tests.Http;

/// <summary>Each test runs the poller itself, so it decides which input shares one event.</summary>
[Trait("System", "Linux")]
public sealed class PolledStreamTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly SocketPoller _poller = SocketPoller.TryCreate()!;
    private readonly Socket _client = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly PolledStream _stream;

    public PolledStreamTests()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _client.Connect(listener.LocalEndpoint);
        _stream = new PolledStream(listener.AcceptSocket(), _poller);
    }

    public void Dispose()
    {
        _client.Dispose();
        _stream.Socket.Dispose();
        _stream.Dispose();
        _poller.Dispose();
    }

    [Fact]
    public async Task Input_above_the_buffer_needs_no_second_event()
    {
        _client.Send(new byte[15]);
        _poller.Wait(Deadline);
        Assert.Equal((10, 5), (await ReadAsync(), await ReadAsync()));
    }

    [Fact]
    public async Task An_end_in_the_same_event_as_input_is_not_lost()
    {
        _client.Send(new byte[5]);
        _client.LingerState = new LingerOption(true, (int)Deadline.TotalSeconds); // Waits until the end has arrived.
        _client.Close();
        _poller.Wait(Deadline);
        Assert.Equal((5, 0), (await ReadAsync(), await ReadAsync()));
    }

    [Fact]
    public async Task An_actor_that_never_sleeps_still_reads_its_clients()
    {
        var reading = ReadAsync();
        _client.Send(new byte[5]);
        Assert.True(_stream.Socket.Poll(Deadline, SelectMode.SelectRead));
        _poller.Reset();
        Assert.Equal(5, await reading);
    }

    [Fact]
    public async Task A_cancelled_read_loses_no_input()
    {
        using var cancellation = new CancellationTokenSource();
        var reading = ReadAsync(cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
        _client.Send(new byte[5]);
        _poller.Wait(Deadline);
        Assert.Equal(5, await ReadAsync());
    }

    [Fact]
    public async Task A_wait_does_not_end_without_input_because_the_caller_would_keep_a_buffer()
    {
        _client.Send(new byte[10]);
        _poller.Wait(Deadline);
        Assert.Equal(10, await ReadAsync());
        _stream.Interrupt();
        Assert.False(_stream.ReadAsync(Memory<byte>.Empty).AsTask().IsCompleted);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_an_inline_read_continues_on_the_thread_of_the_poller(bool isInline)
    {
        _stream.IsInline = isInline;
        var polling = new Thread(() => _poller.Wait(Deadline));
        var reader = ThreadOfReadAsync();
        polling.Start();
        _client.Send(new byte[5]);
        Assert.Equal(isInline, await reader.WaitAsync(Deadline) == polling);
    }

    private async Task<Thread> ThreadOfReadAsync()
    {
        _ = await _stream.ReadAsync(Memory<byte>.Empty).ConfigureAwait(false);
        return Thread.CurrentThread;
    }

    /// <summary>Waits without a buffer and then reads up to ten bytes, like the transport.</summary>
    private async Task<int> ReadAsync(CancellationToken cancelled = default)
    {
        _ = await _stream.ReadAsync(Memory<byte>.Empty, cancelled).AsTask().WaitAsync(Deadline, CancellationToken.None);
        return await _stream.ReadAsync(new byte[10], cancelled).AsTask().WaitAsync(Deadline, CancellationToken.None);
    }
}
