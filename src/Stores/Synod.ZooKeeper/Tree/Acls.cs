using System.Globalization;
using Synod.Contracts.Messages;
using Synod.ZooKeeper.Protocol;

namespace Synod.ZooKeeper.Tree;

/// <summary>The identities of a connection.</summary>
/// <param name="list">Pairs of scheme and id, without a count.</param>
/// <param name="isRoot">Whether no ACL restricts the connection.</param>
internal readonly ref struct Identities(ReadOnlySpan<byte> list, bool isRoot)
{
    public ReadOnlySpan<byte> List { get; } = list;

    public bool IsRoot { get; } = isRoot;
}

/// <summary>Access control lists, in the form of the wire: a count, then permissions, scheme and id.</summary>
internal static class Acls
{
    public const int EntriesMax = 1024;
    public const int BytesMax = 64 << 10;

    private const int AddressBits = 32;

    public static byte[] Open { get; } = ForAnyone(Permissions.All);

    public static byte[] ReadOnly { get; } = ForAnyone(Permissions.Read);

    public static ReadOnlySpan<byte> Digest => "digest"u8;

    public static ReadOnlySpan<byte> Ip => "ip"u8;

    public static ReadOnlySpan<byte> X509 => "x509"u8;

    public static bool IsOpen(ReadOnlySpan<byte> acl) => acl.SequenceEqual(Open);

    /// <summary>Takes a whole list from the reader.</summary>
    public static ReadOnlySpan<byte> Read(scoped ref JuteReader reader)
    {
        var start = reader.Rest;
        for (var count = reader.Count(); count > 0; count--)
        {
            reader.Int();
            reader.Buffer();
            reader.Buffer();
        }
        return start[..^reader.Rest.Length];
    }

    /// <summary>Whether the list gives the caller one of the permissions.</summary>
    public static bool Allows(ReadOnlySpan<byte> acl, Permissions wanted, Identities caller)
    {
        if (caller.IsRoot || IsOpen(acl))
        {
            return true;
        }
        var reader = new JuteReader(acl);
        for (var count = reader.Count(); count > 0; count--)
        {
            var granted = (Permissions)reader.Int();
            var scheme = reader.Buffer();
            var id = reader.Buffer();
            if ((granted & wanted) != 0 && (IsAnyone(scheme, id) || Names(scheme, id, caller)))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>
    /// Writes the list that is stored for a request: without repeated entries, and with the caller's identities in
    /// place of the scheme <c>auth</c>. Returns false if the request's list is invalid.
    /// </summary>
    public static bool TryResolve(ReadOnlySpan<byte> acl, Identities caller, ByteWriter into)
    {
        var reader = new JuteReader(acl);
        var (count, written) = (reader.Count(), 0);
        List<Range> seen = [];
        into.Clear();
        into.Int(0);
        while (count-- is > 0 and <= EntriesMax && written <= EntriesMax)
        {
            var start = acl.Length - reader.Rest.Length;
            var granted = reader.Int();
            var scheme = reader.Buffer();
            var id = reader.Buffer();
            var entry = start..(acl.Length - reader.Rest.Length);
            if (Repeats(acl, seen, entry))
            {
                continue;
            }
            seen.Add(entry);
            var added = scheme.SequenceEqual("auth"u8) ? WriteLogins(into, granted, caller)
                : IsValid(scheme, id) ? WriteEntry(into, granted, scheme, id) : 0;
            if (added == 0 || into.Length > BytesMax)
            {
                return false;
            }
            written += added;
        }
        into.PatchInt(0, written);
        return written is > 0 and <= EntriesMax;
    }

    /// <summary>Writes a list without the hashes of passwords, for a caller that may not change it.</summary>
    public static void WriteMasked(ReadOnlySpan<byte> acl, ByteWriter into)
    {
        var reader = new JuteReader(acl);
        var count = reader.Count();
        for (into.Int(count); count > 0; count--)
        {
            var granted = reader.Int();
            var scheme = reader.Buffer();
            var id = reader.Buffer();
            WriteEntry(into, granted, scheme, scheme.SequenceEqual(Digest) ? [.. UserOf(id), .. ":x"u8] : id);
        }
    }

    /// <summary>Whether an imported list has an entry that no request could have stored.</summary>
    public static bool HasOtherScheme(ReadOnlySpan<byte> acl)
    {
        var reader = new JuteReader(acl);
        var isValid = true;
        for (var count = reader.Count(); count > 0; count--)
        {
            reader.Int();
            isValid &= IsValid(reader.Buffer(), reader.Buffer());
        }
        return !isValid;
    }

    /// <summary>The part of a digest before its colon.</summary>
    public static ReadOnlySpan<byte> UserOf(ReadOnlySpan<byte> digest) =>
        digest.IndexOf((byte)':') is >= 0 and var colon ? digest[..colon] : digest;

    private static bool Repeats(ReadOnlySpan<byte> acl, List<Range> seen, Range entry)
    {
        foreach (var earlier in seen)
        {
            if (acl[earlier].SequenceEqual(acl[entry]))
            {
                return true;
            }
        }
        return false;
    }

    private static int WriteLogins(ByteWriter into, int granted, Identities caller)
    {
        var written = 0;
        for (var own = new JuteReader(caller.List); !own.Rest.IsEmpty;)
        {
            var scheme = own.Buffer();
            var id = own.Buffer();
            written += scheme.SequenceEqual(Ip) ? 0 : WriteEntry(into, granted, scheme, id);
        }
        return written;
    }

    private static int WriteEntry(ByteWriter into, int granted, ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id)
    {
        into.Int(granted);
        into.Buffer(scheme);
        into.Buffer(id);
        return 1;
    }

    private static bool IsAnyone(ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id) =>
        scheme.SequenceEqual("world"u8) && id.SequenceEqual("anyone"u8);

    private static bool IsValid(ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id) => IsAnyone(scheme, id)
        || (scheme.SequenceEqual(Digest) && id.TrimEnd((byte)':').Count((byte)':') == 1)
        || (scheme.SequenceEqual(Ip) && TryReadNetwork(id, out _, out _))
        || (scheme.SequenceEqual(X509) && id.IndexOf((byte)'=') > 0);

    private static bool Names(ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id, Identities caller)
    {
        for (var own = new JuteReader(caller.List); !own.Rest.IsEmpty;)
        {
            var ownScheme = own.Buffer();
            var ownId = own.Buffer();
            if (ownScheme.SequenceEqual(scheme)
                && (scheme.SequenceEqual(Ip) ? Contains(id, ownId) : ownId.SequenceEqual(id)))
            {
                return true;
            }
        }
        return false;
    }

    private static bool Contains(ReadOnlySpan<byte> network, ReadOnlySpan<byte> address) =>
        TryReadNetwork(network, out var prefix, out var bits) && TryReadNetwork(address, out var own, out _)
        && (prefix ^ own) >> (AddressBits - bits) == 0;

    /// <summary>Reads an IPv4 address, which can end with a slash and the length of a prefix.</summary>
    private static bool TryReadNetwork(ReadOnlySpan<byte> text, out long address, out byte bits)
    {
        (address, bits) = (0, AddressBits);
        var slash = text.IndexOf((byte)'/');
        if (slash >= 0 && !TryReadNumber(text[(slash + 1)..], out bits))
        {
            return false;
        }
        text = slash >= 0 ? text[..slash] : text;
        foreach (var part in text.Split((byte)'.'))
        {
            if (!TryReadNumber(text[part], out var number))
            {
                return false;
            }
            address = (address << 8) | number;
        }
        return bits <= AddressBits && text.Count((byte)'.') == 3;
    }

    private static bool TryReadNumber(ReadOnlySpan<byte> text, out byte number) =>
        byte.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);

    private static byte[] ForAnyone(Permissions granted)
    {
        var acl = new ByteWriter(32);
        acl.Int(1);
        WriteEntry(acl, (int)granted, "world"u8, "anyone"u8);
        return acl.Span.ToArray();
    }
}
