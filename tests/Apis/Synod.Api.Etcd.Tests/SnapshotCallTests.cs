using System.Security.Cryptography;
using Synod.Engine.Requests;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests;

/// <summary>The snapshot stream has every slice in order, followed by the hash that etcd's clients check.</summary>
public sealed class SnapshotCallTests : IAsyncLifetime
{
    private const string Snapshot = "/etcdserverpb.Maintenance/Snapshot";
    private RunningApi _api = null!;

    public async ValueTask InitializeAsync() => _api = await RunningApi.OpenAsync();

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Theory]
    [InlineData(4096, 1)]
    [InlineData(69_632, 40)]
    [InlineData(602_112, 3)]
    public async Task All_slices_arrive_then_the_hash_and_each_piece_has_the_remaining_length(int bytes, int slices)
    {
        var random = new Random(bytes);
        var all = new List<byte[]>();
        for (var i = 0; i < slices; i++)
        {
            all.Add(new byte[bytes]);
            random.NextBytes(all[^1]);
        }
        _api.Node.SnapshotSlices = all;
        await _api.Client.PutAsync("a", "1");
        var (ending, messages) = await _api.Client.SendAsync(Snapshot, GrpcClient.Frame([]));
        Assert.Equal(0, ending.Code);
        var answers = messages.Select(SnapshotResponse.Parser.ParseFrom).ToList();
        Assert.All(answers, answer => Assert.Equal(2, answer.Header.Revision));
        byte[] given = [.. all.SelectMany(slice => slice)];
        byte[] whole = [.. answers.SelectMany(answer => answer.Blob.ToByteArray())];
        Assert.Equal([.. given, .. SHA256.HashData(given)], whole);
        var sent = 0L;
        Assert.All(
            answers,
            answer => Assert.Equal((ulong)(whole.Length - (sent += answer.Blob.Length)), answer.RemainingBytes));
    }

    [Fact]
    public async Task A_member_that_is_behind_first_applies_the_acknowledged_writes()
    {
        _api.Node.SnapshotSlices = [new byte[4096]];
        _api.Node.MissPut("a");
        var (_, messages) = await _api.Client.SendAsync(Snapshot, GrpcClient.Frame([]));
        Assert.Equal(2, SnapshotResponse.Parser.ParseFrom(messages[0]).Header.Revision);
    }

    [Fact]
    public async Task A_failed_snapshot_ends_with_its_error_and_without_a_last_piece()
    {
        _api.Node.SnapshotSlices = [new byte[4096]];
        _api.Node.FailWith = Failure.LimitExceeded;
        var (ending, messages) = await _api.Client.SendAsync(Snapshot, GrpcClient.Frame([]));
        Assert.Equal(8, ending.Code);
        Assert.DoesNotContain(messages.Select(SnapshotResponse.Parser.ParseFrom), answer => answer.RemainingBytes == 0);
    }
}
