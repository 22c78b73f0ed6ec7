using System.Text;
using Synod.Benchmark.Clients;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using static Synod.Benchmark.Rows.Content;
using S3Row = Synod.Benchmark.Running.Row<Synod.Benchmark.Clients.S3Client>;

namespace Synod.Benchmark.Rows;

internal static class S3Rows
{
    private const int Listed = 1000;
    private const int PartBytes = 8 * MiB;

    public static Suite Suite { get; } = new("s3", SynodServers.ForS3, [Peer.MinIO, Peer.Garage],
    [
        List("list of 10", 10),
        List("list of 1,000", Listed) with { Callers = 3 },
        Put("4 KiB", 4 * KiB),
        Get("4 KiB", 4 * KiB),
        new S3Row("HEAD", static async (s3, me) =>
            Expect.That((await s3.SendAsync("HEAD", $"/{me.Key}")).Header("content-length") == "4096"))
        { Begin = Storing(4 * KiB) },
        new S3Row("PUT and DELETE of 4 KiB", static async (s3, me) =>
        {
            await s3.SendAsync("PUT", $"/{me.NewKey}", Fresh(4 * KiB));
            await s3.SendAsync("DELETE", $"/{me.NewKey}");
        }),
        new S3Row("copy of 4 KiB", CopyAsync) { Begin = Storing(4 * KiB) },
        Put("64 KiB", 64 * KiB),
        Get("64 KiB", 64 * KiB),
        Put("1 MiB", MiB),
        Get("1 MiB", MiB),
        Put("16 MiB", 16 * MiB) with { Callers = 3 },
        Get("16 MiB", 16 * MiB) with { Callers = 3 },
        new S3Row("GET of 64 KiB within 16 MiB", static async (s3, me) =>
        {
            var first = Any(15 * MiB);
            var part =
                await s3.SendAsync("GET", $"/{me.Key}", default, ("range", $"bytes={first}-{first + (64 * KiB) - 1}"));
            Expect.Same(Stored(me.Number + first, 64 * KiB), part.Body);
        }) { Begin = Storing(16 * MiB), Callers = 3 },
        new S3Row("copy of 16 MiB", CopyAsync) { Begin = Storing(16 * MiB), Callers = 3 },
        new S3Row("multipart upload of 24 MiB", static (s3, me) => UploadAsync(s3, me.NewKey)) { Callers = 3 },
        new S3Row("copy of a multipart object of 24 MiB", CopyAsync)
        { Begin = static (s3, me) => UploadAsync(s3, me.Key), Callers = 3 },
    ]);

    private static S3Row Put(string size, int bytes) => new($"PUT of {size}", async (s3, me) =>
        Expect.That((await s3.SendAsync("PUT", $"/{me.NewKey}", Fresh(bytes))).Header("etag") is not null));

    private static S3Row Get(string size, int bytes) =>
        new($"GET of {size}", async (s3, me) =>
            Expect.Same(Stored(me.Number, bytes), (await s3.SendAsync("GET", $"/{me.Key}")).Body))
        { Begin = Storing(bytes) };

    private static S3Row List(string name, int count) => new(name, async (s3, _) =>
        Expect.Equal(count,
            (await s3.SendAsync("GET", $"?list-type=2&max-keys={count}&prefix=list%2F")).Body.Span.Count("<Key>"u8)))
    { Data = FillAsync };

    private static Func<S3Client, Caller, Task> Storing(int bytes) => (s3, me) =>
        s3.SendAsync("PUT", $"/{me.Key}", Stored(me.Number, bytes));

    private static async Task FillAsync(S3Client s3)
    {
        for (var number = 0; number < Listed; number++)
        {
            await s3.SendAsync("PUT", $"/list/{number}", Fresh());
        }
    }

    private static async Task CopyAsync(S3Client s3, Caller me)
    {
        var answer =
            await s3.SendAsync("PUT", $"/{me.NewKey}", default, ("x-amz-copy-source", $"{S3Client.Bucket}/{me.Key}"));
        Expect.That(answer.Text.Contains("<ETag>", StringComparison.Ordinal));
    }

    private static async Task UploadAsync(S3Client s3, string key)
    {
        var begun = await s3.SendAsync("POST", $"/{key}?uploads=");
        var upload = $"uploadId={Uri.EscapeDataString(begun.Text.Split(["<UploadId>", "</UploadId>"], default)[1])}";
        var parts = "";
        for (var part = 1; part <= 3; part++)
        {
            var stored = await s3.SendAsync("PUT", $"/{key}?partNumber={part}&{upload}", Fresh(PartBytes));
            parts += $"<Part><PartNumber>{part}</PartNumber><ETag>{stored.Header("etag")}</ETag></Part>";
        }
        await s3.SendAsync("POST", $"/{key}?{upload}",
            Encoding.ASCII.GetBytes($"<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>"));
    }
}
