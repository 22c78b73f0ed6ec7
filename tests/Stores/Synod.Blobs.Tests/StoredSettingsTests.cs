using System.Text;
using Synod.Blobs.Maintenance;
using Synod.Blobs.Metadata;
using Synod.Registers;

namespace Synod.Blobs.Tests;

/// <summary>Registers of data format 5, as they lie on disks and in backups. These bytes never change.</summary>
public sealed class StoredSettingsTests : IBlobSink
{
    private static readonly DateTimeOffset Time = DateTimeOffset.FromUnixTimeSeconds(1_900_000_000);

    private static readonly Dictionary<string, string> Stored = new()
    {
        ["kann"] = "AgEAAAAHAAAAAAAAAAgAAAAAAAAAADjTYLoBAAAFAAAAbGFiZWw=",
        ["bb"] = "AgEAAABiAQAAAAAAAAAAONNgugEAAAAAAAAAAAAAAAAAAAAEAQAAAAQAAABjb3JzBAAAADxjLz4BAAAA"
            + "AgAAAGlkAQAAAHABAAAAAQAAAGEBAAAAMQEAAAAAAAAAAgAAAAAAAAADAAAAAQAAAAA402C6AQAAAQQA"
            + "AAAFAAAABgAAAA==",
        ["ob/0000000000000001/k"] = "AgEAAAAEAAAAbnVsbAA402C6AQAAAQAAAGUBAAAAeAAAAAAAAAAAAAAAAAAAAAABAAAABAAAAG51bGwA"
            + "ONNgugEAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAQAAAHUAAAAAAAAAAAEE",
    };

    private readonly Dictionary<string, string> _exported = [];

    [Fact]
    public async Task Settings_grants_and_keys_are_read_and_exported()
    {
        var node = new BlobNode(new(), new(default, new MemoryRegisters(), null!, null!, () => null, 1, () => { }));
        foreach (var (key, payload) in Stored)
        {
            await node.Registers.WriteAsync(key, Convert.FromBase64String(payload));
        }
        var bucket = (await node.Catalog.ReadBucketAsync("b"))!;
        var (rule, record) = (bucket.Settings.Lifecycle.Single(), await node.Catalog.ReadAsync(bucket.KeyOf("k")));
        Assert.Equal((Grants.UserRead, "<c/>"), (bucket.Settings.Grants, bucket.Settings.DocumentOf("cors")));
        Assert.Equal(
            new LifecycleRule("id")
            {
                Prefix = "p",
                Tags = rule.Tags,
                BytesMin = 1,
                BytesMax = 2,
                Days = 3,
                Date = Time,
                RemovesLoneMarkers = true,
                NoncurrentDays = 4,
                NoncurrentKept = 5,
                UploadDays = 6,
            },
            rule);
        Assert.Equal((Grants.PublicRead, Grants.UserRead), (record.Current!.Grants, record.Multiparts[0].Draft.Grants));
        Assert.Equal([new AccessKey(7, 8, Time, "label")], await node.Catalog.ReadAccessKeysAsync("ann"));
        await new BlobExport(node, this).RunAsync();
        Assert.Equal(Stored, _exported);
    }

    [Fact]
    public void A_bucket_without_settings_keeps_the_first_format() => Assert.Equal(1, RecordCodec.Write(
        new Bucket("b", 1, Time) { Settings = BucketSettings.None.With("cors", "<c/>").With("cors", null) }).Span[0]);

    Task IBlobSink.AddRegisterAsync(ReadOnlyMemory<byte> key, RegisterView state)
    {
        _exported.Add(Encoding.UTF8.GetString(key.Span), Convert.ToBase64String(state.Payload!.Value.Span));
        return Task.CompletedTask;
    }

    Task IBlobSink.AddChunkAsync(ReadOnlyMemory<byte> content) => throw new InvalidOperationException();

    Task<T> IBlobSink.ReadAsync<T>(Func<Task<T>> read) => read();
}
