using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Synod.Client.Etcd;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Server.Archives;
using Synod.Storage.Snapshots;

namespace Synod.Server.Tests.Actions;

public sealed class BackupDownloadTests : ClientCommandTest
{
    private static readonly byte[] Whole = File.ReadAllBytes(Release.PathOf("format-1.backup"));

    [Fact]
    public async Task An_interrupted_backup_begins_again_when_a_member_is_ready()
    {
        Assert.Equal(Whole, await DownloadAsync(GivenUp("members have changed"), Whole[..^1], null, Whole));
        Assert.Contains("1 of 3: the member has given up: members have changed", Error, StringComparison.Ordinal);
    }

    [Fact]
    public Task The_third_interruption_ends_the_command() =>
        Assert.ThrowsAsync<BackupException>(() => DownloadAsync(Whole[..^1], Whole[..^1], Whole[..^1], Whole));

    [Fact]
    public Task A_backup_that_was_too_slow_is_not_repeated() =>
        Assert.ThrowsAsync<BackupException>(() => DownloadAsync(GivenUp(BackupException.TooSlowText), Whole));

    [Fact]
    public Task A_refusal_of_the_first_attempt_ends_the_command() =>
        Assert.ThrowsAsync<BackupException>(() => DownloadAsync(null, Whole));

    private static byte[] GivenUp(string reason)
    {
        var header = Whole[..SnapshotChunk.LengthOf(Whole)];
        var chain = SnapshotChunk.FirstChain;
        Assert.True(SnapshotChunk.IsIntact(header, ref chain));
        ReadOnlyMemory<byte> failure = SnapshotChunk.Seal(
            (byte)RecordKind.Failure, ArchiveHeader.FormatVersion, Encoding.UTF8.GetBytes(reason), ref chain);
        return [.. header, .. failure.Span];
    }

    /// <param name="answers">The bytes for each request; null if the member is not ready.</param>
    private async Task<byte[]> DownloadAsync(params byte[]?[] answers)
    {
        var left = new Queue<byte[]?>(answers);
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var member = builder.Build();
        member.Run(async http =>
        {
            var answer = left.Dequeue();
            http.Response.StatusCode = answer is null ? 503 : 200;
            await http.Response.Body.WriteAsync(answer);
        });
        await member.StartAsync();
        using var file = new MemoryStream();
        using var line = new ProgressLine(ErrorWriter);
        await new BackupDownload([new Uri(member.Urls.Single())], ClientCredentials.None, line).RunAsync(file, default);
        return file.ToArray();
    }
}
