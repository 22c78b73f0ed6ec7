using System.Buffers;
using System.Text;
using Microsoft.Net.Http.Headers;

namespace Synod.Hosting.Http;

/// <summary>
/// Accepts requests whose <c>:authority</c> or <c>Host</c> is not a host name. etcd's gRPC server accepts any text
/// there, and clients send <c>#initially=[127.0.0.1:2379]</c>, URLs, lists of addresses and socket paths. Kestrel
/// resets such requests. No gRPC method reads the authority, so an invalid one is decoded as <see cref="Unknown"/>.
/// </summary>
/// <remarks>
/// Kestrel decodes header values after HPACK, so the form on the wire (Huffman code, table index, several frames) does
/// not matter. Kestrel keeps the decoded text of a connection's last requests: an unchanged value is not decoded again.
/// </remarks>
internal sealed class AuthorityDecoding : Encoding
{
    /// <summary>
    /// The host of a request without a valid one. A name below <c>.invalid</c> has no address (RFC 2606), so no web
    /// page can have this origin. The check of origins therefore still refuses requests from other sites.
    /// </summary>
    public const string Unknown = "authority.invalid";

    private const string AuthorityHeader = ":authority";

    /// <summary>The shortest IPv6 address in brackets, <c>[::]</c>, has this many characters.</summary>
    private const int BracketedLengthMin = 4;

    private static readonly SearchValues<byte> AddressCharacters = SearchValues.Create("0123456789abcdefABCDEF:."u8);

    private static readonly SearchValues<byte> NameCharacters =
        SearchValues.Create("0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_"u8);

    private static readonly AuthorityDecoding Instance = new();

    /// <summary>Returns the encoding of a header; null selects Kestrel's default.</summary>
    public static Encoding? Select(string header) =>
        header.Equals(AuthorityHeader, StringComparison.OrdinalIgnoreCase)
        || header.Equals(HeaderNames.Host, StringComparison.OrdinalIgnoreCase)
            ? Instance : null;

    /// <inheritdoc/>
    public override int GetCharCount(byte[] bytes, int index, int count) =>
        IsHost(bytes.AsSpan(index, count)) ? count : Unknown.Length;

    /// <inheritdoc/>
    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex)
    {
        var host = bytes.AsSpan(byteIndex, byteCount);
        if (IsHost(host))
        {
            return ASCII.GetChars(host, chars.AsSpan(charIndex));
        }
        Unknown.CopyTo(chars.AsSpan(charIndex));
        return Unknown.Length;
    }

    /// <inheritdoc/>
    public override int GetMaxCharCount(int byteCount) => Math.Max(byteCount, Unknown.Length);

    /// <inheritdoc/>
    public override int GetByteCount(char[] chars, int index, int count) => ASCII.GetByteCount(chars, index, count);

    /// <inheritdoc/>
    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        ASCII.GetBytes(chars, charIndex, charCount, bytes, byteIndex);

    /// <inheritdoc/>
    public override int GetMaxByteCount(int charCount) => ASCII.GetMaxByteCount(charCount);

    /// <summary>
    /// Whether Kestrel accepts the text: empty, or a name or an address with an optional port. A stricter check than
    /// Kestrel's is harmless; a laxer one would let Kestrel reset the request.
    /// </summary>
    internal static bool IsHost(ReadOnlySpan<byte> text)
    {
        if (text.IsEmpty)
        {
            return true;
        }
        int end;
        if (text[0] == '[')
        {
            end = text.IndexOf((byte)']') + 1;
            if (end < BracketedLengthMin || text[1..(end - 1)].ContainsAnyExcept(AddressCharacters))
            {
                return false;
            }
        }
        else
        {
            end = text.IndexOf((byte)':');
            end = end < 0 ? text.Length : end;
            if (text[..end].ContainsAnyExcept(NameCharacters))
            {
                return false;
            }
        }
        var port = text[end..];
        return end > 0
            && (port.IsEmpty || (port.Length > 1 && port[0] == ':'
                && !port[1..].ContainsAnyExceptInRange((byte)'0', (byte)'9')));
    }
}
