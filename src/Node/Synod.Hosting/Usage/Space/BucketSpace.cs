using System.Text;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.KeyValue.Access;
using Synod.Registers;

namespace Synod.Hosting.Usage.Space;

/// <summary>
/// The objects, named <c>BUCKET/KEY</c>. Each counts with its size, as in a listing. Old versions and the parts of open
/// uploads are the history.
/// </summary>
internal sealed class BucketSpace : ISpaceSource
{
    public string Store => SpaceStores.Buckets;

    public async Task<PartTally?> CountAsync(SpaceSurvey survey)
    {
        if (survey.Node.Blobs?.Environment.Registers is not { } registers)
        {
            return null;
        }
        var tally = survey.NewTally(PartRule.OfPaths);
        var nameLength = survey.Prefix.IndexOf((byte)'/') is >= 0 and var slash ? slash : survey.Prefix.Length;
        byte[] ofBuckets = [.. Encoding.UTF8.GetBytes(RegisterKeys.Buckets), .. survey.Prefix[..nameLength]];
        try
        {
            var buckets = new RegisterWalk(registers, NameRange.Of(ofBuckets), survey);
            await foreach (var (_, payload) in buckets.CopyAsync().ConfigureAwait(false))
            {
                await CountAsync(survey, registers, RecordCodec.ReadBucket(payload)!, tally).ConfigureAwait(false);
            }
        }
        catch (BlobException e)
        {
            throw new UncountedException($"a record cannot be read ({e.Message})");
        }
        return tally;
    }

    private static async Task CountAsync(SpaceSurvey survey, IRegisterNode registers, Bucket bucket, PartTally tally)
    {
        var name = Encoding.UTF8.GetBytes($"{bucket.Name}/");
        var prefix = survey.Prefix.Length > name.Length ? survey.Prefix : name;
        if (!prefix.StartsWith(name) || !prefix.StartsWith(survey.Prefix))
        {
            return;
        }
        var ofRights = StoreNames.AllOf(GrantStore.S3).Key.ToArray();
        var head = Encoding.UTF8.GetBytes(RegisterKeys.OfObject(bucket.KeyOf("")));
        foreach (var range in survey.Rights.ReadableWith(GrantStore.S3, [.. ofRights, .. prefix]))
        {
            var walk = new RegisterWalk(registers, range.WithHead(ofRights.Length + name.Length, head), survey);
            await foreach (var (key, payload) in walk.CopyAsync().ConfigureAwait(false))
            {
                if (AmountOf(RecordCodec.ReadObject(payload)) is var amount && amount != default)
                {
                    tally.Add([.. name, .. key.AsSpan(head.Length)], amount);
                }
            }
        }
    }

    private static Amount AmountOf(ObjectRecord record)
    {
        var current = record.Current is { } version ? Amount.OfEntry(version.Size) : default;
        var all = record.Versions.Sum(static each => each.Size)
            + record.Multiparts.SelectMany(static upload => upload.Parts).Sum(static part => part.Extent.Size);
        return current + Amount.OfHistory(all - current.Bytes);
    }
}
