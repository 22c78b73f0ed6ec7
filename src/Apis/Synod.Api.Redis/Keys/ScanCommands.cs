using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Members;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;
using Synod.Api.Redis.Strings;
using Synod.Hosting.Audit;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.Registers.Copies;

namespace Synod.Api.Redis.Keys;

/// <summary>Commands that list keys.</summary>
internal sealed class ScanCommands(
    RegisterCalls registers, MemberMessages members, ClientContext clients, ByteBudget answers)
{
    /// <summary>
    /// SCAN looks at so many keys even if COUNT, which is only a hint, asks for fewer. Each page needs a majority, and
    /// that costs more than these keys.
    /// </summary>
    public const int PageKeysMin = 128;

    /// <summary>The maximum number of keys in one request to the registers.</summary>
    private const int PageKeysMax = 1000;

    private const int CursorBytesMax = 4 << 20;
    private const int CursorBytesMin = 1 << 20;

    /// <summary>JavaScript holds larger numbers inexactly.</summary>
    private const int CursorBits = 52;

    /// <summary>
    /// Clients expect a number, but a scan continues at a key. So a cursor is the name of a cached key.
    /// </summary>
    private readonly SharedCache _cursors = new(
        members, (MemberMessage.KeepCursor, MemberMessage.FindCursor), CursorOf,
        clients.Claim("cursors", CursorBytesMax, CursorBytesMin));

    public static CommandSpec[] All =>
    [
        Row("scan", -2, static scans => scans.ScanAsync, CommandRights.MayScan) with
        {
            Subject = static (_, arguments) =>
                CommandRights.Named("pattern", arguments, CommandRights.PatternOfScan(arguments)),
        },
        Row("keys", 2, static scans => scans.KeysAsync, static (rights, arguments, _) =>
            arguments.Count < 2 || CommandRights.MayList(rights, arguments[1])) with
        {
            Subject = static (_, arguments) => CommandRights.Named("pattern", arguments, 1),
        },
        Row("dbsize", 1, static scans => scans.CountAsync, static (rights, _, _) => rights.MayReadAll),
        Row("randomkey", 1, static scans => scans.AnyAsync, static (rights, _, _) => rights.MayReadAll),
        Row("flushall", -1, static scans => scans.DeleteAllAsync, static (rights, _, _) => rights.MayWriteAll),
        Row("flushdb", -1, static scans => scans.DeleteAllAsync, static (rights, _, _) => rights.MayWriteAll),
    ];

    /// <summary>Counts the keys of each database, or of one. For one, only its number of keys is valid.</summary>
    public async ValueTask<(KeyCount[]? Counts, string? Error)> CountAsync(int? database)
    {
        var counts = new KeyCount[byte.MaxValue + 1];
        ReadOnlyMemory<byte>? next = ReadOnlyMemory<byte>.Empty;
        while (next is { } from)
        {
            List<ReadOnlyMemory<byte>>? expiring = database is null ? [] : null;
            var tally = from.IsEmpty ? new KeyTally() : null;
            var page = await registers.ScanAsync(database, default, from, PageKeysMax, expiring, tally)
                .ConfigureAwait(false);
            if (page.Error is { } error)
            {
                return (null, error);
            }
            counts = tally?.Unlisted ?? counts;
            foreach (var register in page.Keys)
            {
                counts[Databases.KeyOf(register).Database].Keys++;
            }
            expiring?.ForEach(register => counts[Databases.KeyOf(register).Database].Expiring++);
            next = page.Next;
        }
        return (counts, null);
    }

    private static string CursorOf(ReadOnlySpan<byte> from) =>
        (1 + (BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(from)) >> (64 - CursorBits)))
            .ToString(CultureInfo.InvariantCulture);

    private static CommandSpec Row(
        string name, int arity, Func<ScanCommands, SessionFunction> functionOf, RightsRule rule) =>
        new(name, arity, (s, command, reply) => functionOf(s.Handlers.Scans)(s, command, reply)) { Rule = rule };

    /// <summary>Each page has a budget of its own, because the thread serves other clients between the pages.</summary>
    private static List<ReadOnlyMemory<byte>> Matching(ReadOnlyMemory<byte> pattern, KeyPage page)
    {
        var work = new WorkBudget();
        return [.. page.Keys.Where(key => GlobPattern.Matches(pattern.Span, Databases.KeyOf(key).Key.Span, work))];
    }

    /// <summary>Deletes each key that exists when the scan reaches it. Keys that appear meanwhile can stay.</summary>
    private async ValueTask DeleteAllAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        if (command.Arguments.Count > 2
            || (command.Arguments.Count == 2 && !command.Arguments.Is(1, "SYNC"u8) && !command.Arguments.Is(1, "ASYNC"u8)))
        {
            reply.Error(Errors.Syntax);
            return;
        }
        var deleted = 0L;
        int? database = command.Arguments.Is(0, "FLUSHDB"u8) ? session.Database : null;
        ReadOnlyMemory<byte>? next = ReadOnlyMemory<byte>.Empty;
        while (next is { } from)
        {
            var page = await registers.ScanAsync(database, default, from, PageKeysMax).ConfigureAwait(false);
            var (count, error) = page.Error is null
                ? await registers.DeleteAsync(page.Keys).ConfigureAwait(false) : (0, page.Error);
            deleted += count;
            if (error is not null)
            {
                session.Login.Flushed(database, deleted, AuditResult.Unknown);
                reply.Error(deleted == 0 ? error : $"PARTIAL {deleted} keys were deleted; then it failed with: {error}");
                return;
            }
            next = page.Next;
        }
        session.Login.Flushed(database, deleted, AuditResult.Done);
        reply.Ok();
    }

    private async ValueTask CountAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        var (counts, error) = await CountAsync(session.Database).ConfigureAwait(false);
        if (error is not null)
        {
            reply.Error(error);
            return;
        }
        reply.Integer(counts![session.Database].Keys);
    }

    private async ValueTask AnyAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        var page = new KeyPage([], ReadOnlyMemory<byte>.Empty, null);
        while (page is { Keys.Count: 0, Next: { } from })
        {
            page = await registers.ScanAsync(session.Database, default, from, PageKeysMax).ConfigureAwait(false);
        }
        if (page.Error is { } error)
        {
            reply.Error(error);
        }
        else if (page.Keys.Count == 0)
        {
            reply.Null();
        }
        else
        {
            reply.Bulk(Databases.KeyOf(page.Keys[Random.Shared.Next(page.Keys.Count)]).Key.Span);
        }
    }

    private async ValueTask KeysAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        var pattern = command.Memory(1);
        var prefix = GlobPattern.PrefixOf(pattern.Span).ToArray();
        using var found = new KeyList(answers);
        ReadOnlyMemory<byte>? next = ReadOnlyMemory<byte>.Empty;
        while (next is { } from)
        {
            var page = await registers.ScanAsync(session.Database, prefix, from, PageKeysMax).ConfigureAwait(false);
            if ((page.Error ?? found.TryAdd(Matching(pattern, page))) is { } error)
            {
                reply.Error(error);
                return;
            }
            next = page.Next;
        }
        found.WriteTo(reply);
    }

    private async ValueTask ScanAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        if (!TryReadOptions(command, out var options, out var error))
        {
            reply.Error(error);
            return;
        }
        var prefix = GlobPattern.PrefixOf(options.Pattern.Span).ToArray();
        var from = options.Cursor == 0
            ? [] : await _cursors.FindAsync(options.Cursor.ToString(CultureInfo.InvariantCulture))
            .ConfigureAwait(false);
        if (from is null)
        {
            reply.Error("ERR no node knows the cursor; begin again with SCAN 0");
            return;
        }
        var page = await registers.ScanAsync(session.Database, prefix, from, options.Count).ConfigureAwait(false);
        if (page.Error is not null)
        {
            reply.Error(page.Error);
            return;
        }
        var found = new List<ReadOnlyMemory<byte>>();
        foreach (var key in Matching(options.Pattern, page))
        {
            if (options.Type is { } type)
            {
                var (state, problem) = await registers.ReadAsync(key).ConfigureAwait(false);
                if (problem is not null)
                {
                    reply.Error(problem);
                    return;
                }
                if (!KeyspaceCommands.NameOf(new RegisterEdit(state, 0).Kind).SequenceEqual(type.Span))
                {
                    continue;
                }
            }
            found.Add(key);
        }
        var cursor = page.Next is { } next ? _cursors.Add(next) : "0";
        reply.Array(2);
        reply.Bulk(cursor);
        WriteKeys(found, reply);
    }

    private static bool TryReadOptions(Command command, out ScanOptions options, out string error)
    {
        var arguments = command.Arguments;
        options = new ScanOptions { Pattern = "*"u8.ToArray(), Count = PageKeysMin };
        error = "ERR invalid cursor";
        if (!ulong.TryParse(arguments[1], NumberStyles.None, CultureInfo.InvariantCulture, out var cursor))
        {
            return false;
        }
        options.Cursor = cursor;
        error = Errors.Syntax;
        for (var i = 2; i < arguments.Count; i += 2)
        {
            if (i + 1 == arguments.Count)
            {
                return false;
            }
            if (arguments.Is(i, "MATCH"u8))
            {
                options.Pattern = command.Memory(i + 1);
            }
            else if (arguments.Is(i, "TYPE"u8))
            {
                options.Type = command.Memory(i + 1);
            }
            else if (!arguments.Is(i, "COUNT"u8))
            {
                return false;
            }
            else if (!Numbers.TryRead(arguments[i + 1], out long count))
            {
                error = Errors.NoInteger;
                return false;
            }
            else if (count < 1)
            {
                return false;
            }
            else
            {
                options.Count = (int)Math.Clamp(count, PageKeysMin, PageKeysMax);
            }
        }
        return true;
    }

    private static void WriteKeys(List<ReadOnlyMemory<byte>> keys, ReplyWriter reply)
    {
        reply.Array(keys.Count);
        foreach (var key in keys)
        {
            reply.Bulk(Databases.KeyOf(key).Key.Span);
        }
    }

    private struct ScanOptions
    {
        public ulong Cursor { get; set; }

        public ReadOnlyMemory<byte> Pattern { get; set; }

        public ReadOnlyMemory<byte>? Type { get; set; }

        public int Count { get; set; }
    }
}
