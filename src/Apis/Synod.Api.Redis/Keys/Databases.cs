namespace Synod.Api.Redis.Keys;

/// <summary>
/// Maps the keys of the databases to registers. A key of database 0 is the name of its register. Other keys get a mark
/// and the number of their database before them. So does a key of database 0 that begins with the mark.
/// </summary>
internal static class Databases
{
    public const int Count = 16;

    /// <summary>It is part of the stored format. No text in UTF-8 begins with it.</summary>
    public static ReadOnlySpan<byte> Mark => [0xFF, 0xFF, 0xDB, (byte)'s', (byte)'y', (byte)'n', (byte)'o', (byte)'d'];

    /// <summary>The register of a key. For a prefix of keys, it is the prefix of their registers.</summary>
    public static ReadOnlyMemory<byte> RegisterOf(int database, ReadOnlyMemory<byte> key) =>
        database == 0 && !key.Span.StartsWith(Mark) ? key : (byte[])[.. Mark, (byte)database, .. key.Span];

    public static (int Database, ReadOnlyMemory<byte> Key) KeyOf(ReadOnlyMemory<byte> register) =>
        (NumberOf(register.Span), HasNumber(register.Span) ? register[(Mark.Length + 1)..] : register);

    public static byte NumberOf(ReadOnlySpan<byte> register) => HasNumber(register) ? register[Mark.Length] : (byte)0;

    /// <summary>Where a scan of database 0 continues, so that it does not walk through the other databases.</summary>
    public static ReadOnlyMemory<byte> SkipOthers(ReadOnlyMemory<byte> from) =>
        KeyOf(from).Database == 0 ? from : (byte[])[.. Mark[..^1], (byte)(Mark[^1] + 1)];

    private static bool HasNumber(ReadOnlySpan<byte> register) =>
        register.Length > Mark.Length && register.StartsWith(Mark);
}
