using System.IO.Pipelines;
using System.Text;
using Synod.Api.Redis.Connections;

namespace Synod.Api.Redis.Tests.Connections;

public sealed class DisconnectWatchTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    // The watch has seen the bytes when a write returns, unless the writer has xunit's synchronization context.
    private readonly Pipe _client = new(new(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
    private readonly PipeReader _input;

    public DisconnectWatchTests() => _input = PipeReader.Create(_client.Reader.AsStream(), new(useZeroByteReads: true));

    [Fact]
    public async Task Commands_that_arrive_during_the_wait_are_read_after_it()
    {
        var ended = new TaskCompletionSource<int>();
        var waiting = DisconnectWatch.RunAsync(_input, ended.Task.WaitAsync);
        await Task.Run(() => _client.Writer.WriteAsync("PING"u8.ToArray()).AsTask());
        ended.SetResult(1);
        await waiting.WaitAsync(Deadline);
        Assert.Equal("PING", Encoding.ASCII.GetString((await _input.ReadAsync().AsTask().WaitAsync(Deadline)).Buffer));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_disconnect_after_further_bytes_cancels_the_wait_also_after_an_earlier_watch(bool isReset)
    {
        await DisconnectWatch.RunAsync(_input, _ => Task.FromResult(1));
        var waiting = DisconnectWatch.RunAsync(_input, new TaskCompletionSource<int>().Task.WaitAsync);
        await _client.Writer.WriteAsync("PING"u8.ToArray());
        await _client.Writer.CompleteAsync(isReset ? new IOException() : null);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.WaitAsync(Deadline));
    }

    [Fact]
    public async Task The_watch_reads_a_limited_number_of_bytes()
    {
        await _client.Writer.WriteAsync(new byte[3 * DisconnectWatch.UnreadBytesMax]);
        await DisconnectWatch.RunAsync(_input, _ => Task.FromResult(1));
        Assert.Equal(DisconnectWatch.UnreadBytesMax, (await _input.ReadAsync()).Buffer.Length);
    }
}
