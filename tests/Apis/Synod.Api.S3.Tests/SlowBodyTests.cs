using Synod.Api.S3.Bodies;

namespace Synod.Api.S3.Tests;

public sealed class SlowBodyTests
{
    private const int Pieces = 10;

    [Fact]
    public Task A_client_cannot_keep_its_transfer_open_with_single_bytes() =>
        Assert.ThrowsAnyAsync<OperationCanceledException>(() => ReadAsync(pieceBytes: 1));

    [Fact]
    public Task A_slow_line_can_take_many_minutes() => ReadAsync(pieceBytes: 40 << 10);

    private static async Task ReadAsync(int pieceBytes)
    {
        var time = new ManualTime();
        using var call = Calls.Of("PUT", "/b/k", time);
        using var stream = new MemoryStream(new byte[Pieces * pieceBytes]);
        (call.Http.Request.Body, call.Http.Request.ContentLength) = (stream, stream.Length);
        using var body = new RequestBody(call);
        for (var i = 0; i < Pieces; i++)
        {
            await body.FillAsync(new byte[pieceBytes]);
            time.Advance(TimeSpan.FromSeconds(20));
        }
    }
}
