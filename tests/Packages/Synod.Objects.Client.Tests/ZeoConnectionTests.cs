using System.IO.Pipelines;
using MessagePack;
using Synod.Objects.Client.Remote;

namespace Synod.Objects.Client.Tests;

public sealed class ZeoConnectionTests
{
    [Fact]
    public async Task A_connection_closes_even_if_its_reader_ends_first()
    {
        // The inline scheduler runs the reader inside the call that cancels it.
        var input = new Pipe(new(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
        var owner = new MemoryStream();
        var link = new Link(input.Reader, PipeWriter.Create(new MemoryStream()), owner);
        var connection = new ZeoConnection(link, TimeSpan.FromMinutes(10), changed: null);
        var call = connection.CallAsync(
            new(), "ping", 0, static (ref MessagePackWriter _) => { }, static (ref MessagePackReader _) => true,
            CancellationToken.None);

        await connection.DisposeAsync();

        Assert.False(owner.CanRead);
        await Assert.ThrowsAsync<ConnectionLostException>(() => call);
    }
}
