using System.Buffers.Binary;
using System.Text;
using Synod.Paxos;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.ZeroMq;

/// <summary>
/// The keys with which members authenticate each other and encrypt their messages (CurveZMQ). All keys are texts of 40
/// characters in the Z85 encoding.
/// </summary>
/// <param name="SecretKey">This node's secret key.</param>
/// <param name="Members">The public keys of all members, including this node.</param>
internal sealed record CurveKeys(string SecretKey, IReadOnlyDictionary<NodeId, string> Members)
{
    /// <summary>The number of characters in a key.</summary>
    public const int KeyCharacters = 40;

    private const string Alphabet =
        "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";

    private const int BytesPerGroup = 4;
    private const int CharactersPerGroup = 5;

    /// <summary>Creates a random key pair.</summary>
    /// <exception cref="ZeroMqException">ZeroMQ is not installed, or has no CURVE.</exception>
    public static unsafe (string Public, string Secret) Create()
    {
        var publicKey = stackalloc byte[LibZmq.KeyTextBytes];
        var secretKey = stackalloc byte[LibZmq.KeyTextBytes];
        return LibZmq.CurveKeyPair(publicKey, secretKey) == 0
            ? (Text(publicKey), Text(secretKey))
            : throw new ZeroMqException("this libzmq was built without CURVE; install the package libzmq5 of Debian");

        static string Text(byte* key) => Encoding.ASCII.GetString(key, KeyCharacters);
    }

    /// <summary>Whether a text can be a key.</summary>
    public static bool IsKey(string text) =>
        text is { Length: KeyCharacters }
        && text.All(character => Alphabet.Contains(character, StringComparison.Ordinal));

    /// <summary>Encodes the 32 bytes of a key.</summary>
    internal static string TextOf(ReadOnlySpan<byte> key)
    {
        var text = new StringBuilder(KeyCharacters);
        Span<char> group = stackalloc char[CharactersPerGroup];
        for (; key.Length >= BytesPerGroup; key = key[BytesPerGroup..])
        {
            var value = BinaryPrimitives.ReadUInt32BigEndian(key);
            for (var index = CharactersPerGroup - 1; index >= 0; index--)
            {
                group[index] = Alphabet[(int)(value % (uint)Alphabet.Length)];
                value /= (uint)Alphabet.Length;
            }
            text.Append(group);
        }
        return text.ToString();
    }
}
