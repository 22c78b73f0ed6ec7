using System.Buffers;
using System.Globalization;
using System.Text.Unicode;

namespace Synod.Api.Etcd.Direct;

/// <summary>
/// Checks the fields of one header block (RFC 9113, §8.2 and §8.3). Kestrel would close the whole connection for a
/// block that is malformed or too large, so it must not get one.
/// </summary>
internal struct FieldRules
{
    /// <summary>The most bytes of all names and values. Kestrel announces this limit.</summary>
    public const int BytesMax = 32 * 1024;

    /// <summary>Kestrel's limit on the number of fields.</summary>
    public const int FieldsMax = 100;

    /// <summary>The characters of a token (RFC 9110, §5.6.2), without capital letters.</summary>
    private static readonly SearchValues<byte> s_nameBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789!#$%&'*+-.^_`|~"u8);

    private int _bytes;
    private int _fields;
    private UniqueField _seen;
    private bool _hasRegularField;

    /// <summary>The fields that a request can have only once.</summary>
    [Flags]
    private enum UniqueField
    {
        None = 0,
        Method = 1,
        Scheme = 2,
        Path = 4,
        Authority = 8,
        Protocol = 16,
        ContentLength = 32,
    }

    public bool IsMalformed { get; private set; }

    /// <summary>The value of <c>content-length</c>, or null.</summary>
    public long? BodyLength { get; private set; }

    public readonly bool IsTooLarge => _bytes > BytesMax || _fields > FieldsMax;

    /// <summary>Whether the block is valid as trailers, which have no pseudo-header fields.</summary>
    public readonly bool AreValidTrailers => !IsMalformed && !IsTooLarge && _seen == UniqueField.None;

    /// <summary>Checks a field. A value of printable ASCII needs no further scan.</summary>
    public void Add(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, bool isPrintable)
    {
        _bytes += name.Length + value.Length;
        _fields++;
        var unique = UniqueOf(name);
        var isPseudo = name.StartsWith((byte)':');
        if (unique == UniqueField.ContentLength
            && long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var length))
        {
            BodyLength = length;
        }
        IsMalformed |= (_seen & unique) != 0
            || (isPseudo ? unique == UniqueField.None || _hasRegularField : !IsValidRegular(name, value, unique))
            // The host accepts every authority, see AuthorityDecoding.
            || !(isPrintable || unique == UniqueField.Authority || IsText(value) || name.SequenceEqual("host"u8));
        _seen |= unique;
        _hasRegularField |= !isPseudo;
    }

    private static UniqueField UniqueOf(ReadOnlySpan<byte> name) =>
        name.SequenceEqual(":method"u8) ? UniqueField.Method
        : name.SequenceEqual(":scheme"u8) ? UniqueField.Scheme
        : name.SequenceEqual(":path"u8) ? UniqueField.Path
        : name.SequenceEqual(":authority"u8) ? UniqueField.Authority
        : name.SequenceEqual(":protocol"u8) ? UniqueField.Protocol
        : name.SequenceEqual("content-length"u8) ? UniqueField.ContentLength
        : UniqueField.None;

    private readonly bool IsValidRegular(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, UniqueField unique) =>
        unique == UniqueField.ContentLength ? BodyLength is not null
        : name.SequenceEqual("te"u8) ? value.SequenceEqual("trailers"u8)
        : !name.IsEmpty && !name.ContainsAnyExcept(s_nameBytes) && !IsOfConnection(name);

    /// <summary>The fields about a connection of HTTP/1, which HTTP/2 forbids (RFC 9113, §8.2.2).</summary>
    private static bool IsOfConnection(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("connection"u8) || name.SequenceEqual("proxy-connection"u8)
        || name.SequenceEqual("keep-alive"u8) || name.SequenceEqual("transfer-encoding"u8)
        || name.SequenceEqual("upgrade"u8);

    /// <summary>HTTP allows any bytes above 127, but Kestrel accepts only UTF-8.</summary>
    private static bool IsText(ReadOnlySpan<byte> value) =>
        !value.ContainsAny((byte)0, (byte)'\r', (byte)'\n') && Utf8.IsValid(value);
}
