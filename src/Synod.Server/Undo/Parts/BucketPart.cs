using System.Net;
using System.Text;
using Synod.Api.S3.Settings;
using Synod.Blobs.Metadata;
using Synod.Engine.Lifecycle;
using Synod.Node.Backup;
using Synod.Node.Stores.Blobs;
using Synod.Node.Stores.Registers;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Undo.Clients;
using Synod.Server.Undo.Files;

namespace Synod.Server.Undo.Parts;

/// <summary>
/// The current versions of the objects in a bucket, or below a prefix. Their digest is the entity tag. The bucket
/// itself is the entry with the empty name, which sorts first.
/// </summary>
internal sealed class BucketPart(string path, Target target, S3Client client, DateTimeOffset now)
    : Part("s3", $"S3 objects in {path}", target)
{
    private const int WritesInFlightMax = 8;

    private readonly string _name = path.Split('/', 2)[0];
    private readonly string _prefix = path.Split('/', 2) is [_, var prefix] ? prefix : "";
    private readonly SavedContent _content = new();

    /// <summary>The records of the objects. They precede their bucket, whose rules decide about them.</summary>
    private readonly SortedEntries _records = new();
    private Bucket? _bucket;

    public override void Read(StoreName store, ArchiveReader archive)
    {
        for (; store == StoreName.Objects && archive.Kind is RegisterRecords.Several or BlobPart.Chunk; archive.Next())
        {
            if (archive.Kind == BlobPart.Chunk)
            {
                _content.AddChunk(archive);
            }
            else
            {
                RegisterRecords.Read(archive, Add);
            }
        }
    }

    public override void Complete(Stream backup)
    {
        _content.Backup = backup;
        if (_bucket is not { } bucket)
        {
            return;
        }
        var ignoresAcls = PublicAccessBlock.Of(bucket).IgnoresAcls;
        foreach (var (name, _, record) in _records.Read())
        {
            if (RecordCodec.ReadObject(record).Current is { } version)
            {
                // The block does not return with the bucket, so the ACL would publish the object.
                Saved.Add(EntryOf(name, ignoresAcls ? version with { Grants = Grants.None } : version));
            }
        }
        if (Saved.Read().Any())
        {
            Saved.Add(new Entry([], [], []));
        }
    }

    public override async Task ListAsync(SortedEntries present)
    {
        await client.LogInAsync().ConfigureAwait(false);
        for (var token = ""; token is not null;)
        {
            (string, string)[] start = token.Length == 0 ? [] : [("continuation-token", token)];
            var page = await client.SendAsync(new(HttpMethod.Get, _name)
            {
                Query = [("list-type", "2"), ("encoding-type", "url"), ("prefix", _prefix), .. start],
            }).ConfigureAwait(false);
            if (page.Status == HttpStatusCode.NotFound
                && page.All("Code").Any(static code => code.Value == "NoSuchBucket"))
            {
                Note = NoteOnSettings();
                return;
            }
            if (!page.IsSuccess)
            {
                throw new UserErrorException($"the bucket {_name} cannot be listed: {page.Message}", ExitCode.Failed);
            }
            foreach (var (key, etag) in page.All("Key").Zip(page.All("ETag")))
            {
                var name = Encoding.UTF8.GetBytes(Uri.UnescapeDataString(key.Value));
                present.Add(new Entry(name, Encoding.UTF8.GetBytes(etag.Value.Trim('"')), []));
            }
            token = page.All("NextContinuationToken").FirstOrDefault()?.Value;
        }
        present.Add(new Entry([], [], []));
    }

    public override async Task<Outcome[]> WriteAsync(List<Step> steps)
    {
        var writer = new ObjectWriter(client, Target, _content);
        var outcomes = new Outcome[steps.Count];
        var bucketAt = steps.FindIndex(static step => step.Name.Length == 0);
        if (bucketAt >= 0)
        {
            outcomes[bucketAt] = await writer.CreateBucketAsync(_bucket!).ConfigureAwait(false);
        }
        await Parallel.ForEachAsync(
            steps.Index().Where(each => each.Index != bucketAt),
            new ParallelOptions { MaxDegreeOfParallelism = WritesInFlightMax },
            async (each, _) => outcomes[each.Index] = await WriteAsync(writer, each.Item).ConfigureAwait(false))
            .ConfigureAwait(false);
        return outcomes;
    }

    public override string Show(byte[] name) => name.Length == 0 ? $"the bucket {_name}" : base.Show(name);

    public override async ValueTask DisposeAsync()
    {
        await client.DisposeAsync().ConfigureAwait(false);
        _content.Dispose();
        _records.Dispose();
        await base.DisposeAsync().ConfigureAwait(false);
    }

    private void Add(SavedRegister register)
    {
        var key = Encoding.UTF8.GetString(register.Key.Span);
        if (key == RegisterKeys.OfBucket(_name))
        {
            _bucket = RecordCodec.ReadBucket(register.Payload);
        }
        else if (Has(RegisterKeys.Lists) && Includes(RegisterKeys.ParseList(key).Owner))
        {
            _content.AddList(register.Key.Span, register.Payload.Span);
        }
        else if (Has(RegisterKeys.Objects) && RegisterKeys.ParseObject(key) is var owner && Includes(owner))
        {
            _records.Add(new Entry(Encoding.UTF8.GetBytes(owner.Name), [], register.Payload.ToArray()));
        }

        bool Has(string kind) => key.StartsWith(kind, StringComparison.Ordinal) && RegisterKeys.IsWellFormed(key);

        bool Includes(ObjectKey owner) =>
            owner.Bucket == _name && owner.Name.StartsWith(_prefix, StringComparison.Ordinal);
    }

    private ObjectKey KeyOf(byte[] name) => _bucket!.KeyOf(Encoding.UTF8.GetString(name));

    private Entry EntryOf(byte[] name, ObjectVersion version)
    {
        var key = KeyOf(name);
        if (_bucket!.Settings.Lifecycle.Any(rule => rule.ExpiryOf(key.Name, version) <= now))
        {
            return Entry.Skipped(name, Verdict.Expired);
        }
        var record = RecordCodec.Write(ObjectRecord.Empty.With(version)).ToArray();
        return _content.IsComplete(key, version)
            ? new Entry(name, Encoding.UTF8.GetBytes(version.ETag), record) { Bytes = name.Length + version.Size }
            : Entry.Skipped(name, Verdict.Lost);
    }

    private string? NoteOnSettings()
    {
        var settings = _bucket!.Settings.Documents.Select(static document => document.Name)
            .Concat(_bucket.Settings.Grants == Grants.None ? [] : ["acl"])
            .Concat(_bucket.Tags.Count == 0 ? [] : ["tagging"]).ToList();
        return settings.Count == 0
            ? null
            : $"The bucket returns without these settings, so set them again: {string.Join(", ", settings)}.";
    }

    private Task<Outcome> WriteAsync(ObjectWriter writer, Step step)
    {
        var etag = step.Present is { } present ? Encoding.UTF8.GetString(present.Digest) : null;
        return step.Saved is { } saved
            ? writer.PutAsync(KeyOf(step.Name), RecordCodec.ReadObject(saved.Data).Current!, etag)
            : writer.DeleteAsync(KeyOf(step.Name), etag!);
    }
}
