using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Import.Values;
using Synod.Api.Redis.Keys;
using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.Node.Backup;
using Synod.Node.Stores.Registers;
using Synod.Server.CommandLine;
using Synod.Server.Registers;
using Synod.Server.Undo.Files;
using static System.FormattableString;

namespace Synod.Server.Undo.Parts;

/// <summary>
/// Keys of Redis clients. A name is the number of the database, and the key. The condition of a write is the digest of
/// the content, because only strings show a version.
/// </summary>
internal sealed class RedisPart(KeySelection keys, Target target, DateTimeOffset now)
    : Part("redis", $"Redis {keys}", target)
{
    private const int ReadsInFlightMax = 256;

    /// <summary>The databases in which the source has keys of the part. The others stay as they are.</summary>
    private readonly SortedSet<int> _databases = [];
    private RegisterClient? _client;

    public override void Read(StoreName store, ArchiveReader archive)
    {
        for (; store == StoreName.Registers && archive.Kind is RegisterRecords.Several or RegisterRecords.Replaced;
            archive.Next())
        {
            if (archive.Kind == RegisterRecords.Replaced)
            {
                RegisterRecords.ReadReplaced(archive, key => Add(key, Entry.Removal));
            }
            else
            {
                RegisterRecords.Read(
                    archive, register => Add(register.Key, name => EntryOf(name, register, archive.Header.Began)));
            }
        }
    }

    public override Task ListAsync(SortedEntries present) => UseAsync(async client =>
    {
        foreach (var database in _databases)
        {
            client.Select(database);
            var found = keys.IsPrefix
                ? RegisterKeys.ScanAsync(client, keys.Text)
                : new[] { keys.Bytes }.ToAsyncEnumerable();
            await foreach (var page in found.Chunk(ReadsInFlightMax).ConfigureAwait(false))
            {
                Target.Cancellation.ThrowIfCancellationRequested();
                var entries = await Task.WhenAll(page.Select(key => ReadAsync(client, [(byte)database, .. key])))
                    .ConfigureAwait(false);
                Array.ForEach(entries, present.Add);
            }
        }
        return present;
    });

    public override Task<Outcome[]> WriteAsync(List<Step> steps) =>
        Target.WriteAsync(() => UseAsync(client => Task.WhenAll(steps.Select(step => WriteAsync(client, step)))));

    public override string Show(byte[] name) =>
        base.Show(name[1..]) + (name[0] == 0 ? "" : Invariant($" (database {name[0]})"));

    public override async ValueTask DisposeAsync()
    {
        await DisconnectAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Whether the server has refused this key, as at a limit, and would serve others.</summary>
    private static bool ConcernsOneKey(UserErrorException e) => e.Message.StartsWith("ERR ", StringComparison.Ordinal);

    private static async Task<Entry> ReadAsync(RegisterClient client, byte[] name)
    {
        string state;
        try
        {
            state = await RegisterWriter.ReadStateAsync(client, name[0], name[1..]).ConfigureAwait(false);
        }
        catch (UserErrorException e) when (ConcernsOneKey(e))
        {
            return Entry.Skipped(name, Verdict.Unreadable);
        }
        return state switch
        {
            RegisterWriter.Missing => Entry.Removal(name),
            RegisterWriter.Lock => Entry.Skipped(name, Verdict.Lock),
            // Most Redis libraries make their locks of ordinary keys with a time to live.
            _ when state.StartsWith(RegisterWriter.Expiring, StringComparison.Ordinal) =>
                new Entry(name, Encoding.ASCII.GetBytes(state[RegisterWriter.Expiring.Length..]), [])
                {
                    Skip = Verdict.Expiring,
                },
            _ => new Entry(name, Encoding.ASCII.GetBytes(state), []),
        };
    }

    private static async Task<Outcome> WriteAsync(RegisterClient client, Step step)
    {
        var expected = step.Present is { } present ? Encoding.ASCII.GetString(present.Digest) : RegisterWriter.Missing;
        try
        {
            var isDone = await (step.Saved is { } saved
                ? RegisterWriter.WriteAsync(client, step.Name[0], step.Name[1..], ValueOf(saved.Data), expected)
                : RegisterWriter.DeleteAsync(client, step.Name[0], step.Name[1..], expected)).ConfigureAwait(false);
            return isDone ? Outcome.Done : Outcome.Conflict;
        }
        catch (UserErrorException e) when (ConcernsOneKey(e))
        {
            return Outcome.Refused(e.Message);
        }
    }

    /// <summary>The data of an entry is the time of expiry, and the payload of the register.</summary>
    private static RegisterValue ValueOf(byte[] data)
    {
        var state = new SavedRegister(default, data.AsMemory(sizeof(long)), 0, SavedRegister.NoTimeToLive).State;
        return new((ValueKind)data[sizeof(long)], [.. RegisterForm.WordsOf(state)], new ByteReader(data).I64());
    }

    private Entry EntryOf(byte[] name, SavedRegister register, DateTimeOffset began)
    {
        _databases.Add(name[0]);
        // Without a date, the time to live counts from the earliest moment at which it can have been read.
        var date = register.Date != 0 ? (long)register.Date : began.ToUnixTimeMilliseconds();
        var expires = register.State.TimeToLive is { } left ? date + (left.Ticks / TimeSpan.TicksPerMillisecond) : 0;
        var data = new ByteWriter(sizeof(long) + register.Payload.Length);
        data.I64(expires);
        register.Payload.Span.CopyTo(data.Take(register.Payload.Length));
        return register.Payload.Span switch
        {
            [(byte)ValueKind.Lock, ..] => Entry.Skipped(name, Verdict.Lock),
            not [>= (byte)ValueKind.String and <= (byte)ValueKind.SortedSet, ..] =>
                Entry.Skipped(name, Verdict.Unreadable),
            _ when expires != 0 && expires <= now.ToUnixTimeMilliseconds() => Entry.Skipped(name, Verdict.Expired),
            _ => WithDigest(data.Span.ToArray()),
        };

        Entry WithDigest(byte[] bytes) =>
            new(name, Encoding.ASCII.GetBytes(RegisterWriter.DigestOf(ValueOf(bytes))), bytes);
    }

    private void Add(ReadOnlyMemory<byte> register, Func<byte[], Entry> create)
    {
        var (database, key) = Databases.KeyOf(register);
        if (keys.Includes(key.Span))
        {
            Saved.Add(create([(byte)database, .. key.Span]));
        }
    }

    private async Task<T> UseAsync<T>(Func<RegisterClient, Task<T>> use)
    {
        _client ??= await RegisterClient
            .ConnectAsync(string.Join(',', Target.Addresses), Target.Timeout, Target.Credentials, Target.Cluster)
            .ConfigureAwait(false);
        try
        {
            return await use(_client).ConfigureAwait(false);
        }
        catch (UserErrorException)
        {
            await DisconnectAsync().ConfigureAwait(false);
            throw;
        }
    }

    private async Task DisconnectAsync()
    {
        if (_client is not null)
        {
            await _client.DisposeAsync().ConfigureAwait(false);
            _client = null;
        }
    }
}
