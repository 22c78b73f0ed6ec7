namespace Synod.Api.Redis.Changes;

/// <summary>The texts of errors. They are the same as in Redis, because clients compare them.</summary>
internal static class Errors
{
    public const string Syntax = "ERR syntax error";
    public const string NoInteger = "ERR value is not an integer or out of range";
    public const string NoFloat = "ERR value is not a valid float";
    public const string Overflow = "ERR increment or decrement would overflow";
    public const string NotFinite = "ERR increment would produce NaN or Infinity";
    public const string OffsetOutOfRange = "ERR offset is out of range";
    public const string NotPositive = "ERR value is out of range, must be positive";
    public const string OutOfRange =
        "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807";
    public const string NegativeLimit = "ERR LIMIT can't be negative";
    public const string NoWeight = "ERR weight value is not a float";

    /// <summary>The number of arguments is wrong.</summary>
    /// <param name="name">The name of the command in lower case.</param>
    public static string Arity(string name) => $"ERR wrong number of arguments for '{name}' command";

    /// <summary>A time to live is zero, negative or too long.</summary>
    /// <param name="name">The name of the command in lower case.</param>
    public static string Expiry(string name) => $"ERR invalid expire time in '{name}' command";
}
