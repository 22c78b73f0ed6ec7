namespace Synod.Api.Redis.Lua.Compiler;

/// <summary>
/// The instructions take their operands from the top of the stack, and push their results. A slot counts from the first
/// local variable of the function.
/// </summary>
internal enum Op : byte
{
    Constant,

    /// <summary>
    /// These read and write the variable in slot A, the upvalue A, and the global with the constant name.
    /// </summary>
    Local,
    SetLocal,
    Upvalue,
    SetUpvalue,
    Global,
    SetGlobal,
    Index,

    /// <summary>The table and the key are in the slots from A. They stay there.</summary>
    SetIndex,

    /// <summary>Puts the method with the constant name below its object.</summary>
    Method,

    /// <summary>Pushes B values, or all.</summary>
    Varargs,
    Closure,

    /// <summary>The table has room for A items and B fields.</summary>
    NewTable,

    /// <summary>Moves all values above the table in slot A into it, behind its first B items.</summary>
    SetItems,

    /// <summary>Moves a key and a value into the table in slot A.</summary>
    SetField,

    /// <summary>Calls the function in slot A with all values above it, for B results or all.</summary>
    Call,
    TailCall,

    /// <summary>Returns all values from slot A on.</summary>
    Return,

    /// <summary>Leaves A slots in use.</summary>
    SetTop,

    /// <summary>All jumps go to instruction A.</summary>
    Jump,

    /// <summary>Also leaves B slots in use.</summary>
    JumpOut,
    JumpIfFalse,

    /// <summary>These keep the operand if they jump.</summary>
    And,
    Or,

    /// <summary>The three values of the loop are in the slots from A.</summary>
    ForPrepare,

    /// <summary>These jump if the loop has ended. Its three values are in the slots from B.</summary>
    ForNext,
    ForTest,

    /// <summary>Joins A values.</summary>
    Concat,
    Not,
    Negate,
    Length,

    /// <summary>The binary operators follow: arithmetic, then comparisons.</summary>
    Add,
    Subtract,
    Multiply,
    Divide,
    Modulo,
    Power,
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

/// <summary>
/// An instruction. Its names describe the variables of its operands for errors, such as <c>local 'x'</c>.
/// </summary>
internal readonly record struct Instruction(Op Op, int A, int B, int Line, LuaValue Constant, string?[]? Names);

/// <summary>A compiled function. It never changes, so all threads share it.</summary>
/// <param name="Chunk">The text that contains it.</param>
/// <param name="Code">The instructions.</param>
/// <param name="Parameters">The number of named parameters.</param>
/// <param name="HasVarargs">
/// Whether it takes further arguments. A further local variable follows the parameters then.
/// </param>
/// <param name="HasArgTable">Whether that variable is the table <c>arg</c> of Lua 5.1.</param>
/// <param name="Captures">For each upvalue: a slot or an upvalue of the enclosing function.</param>
internal sealed record Prototype(
    Chunk Chunk, Instruction[] Code, int Parameters, bool HasVarargs, bool HasArgTable,
    (bool IsLocal, int Index)[] Captures)
{
    public string Source => Chunk.Name;
}

/// <summary>A compiled text.</summary>
internal sealed class Chunk
{
    /// <summary>
    /// The most tokens and captured variables of a text. They take about 25 MiB while it is compiled.
    /// </summary>
    public const int TokensMax = 250_000;

    private const int TokenBytes = 64;

    private Chunk(string name) => Name = name;

    public string Name { get; }

    public Prototype Main { get; private set; } = null!;

    /// <summary>About the size of the compiled code.</summary>
    public long Bytes { get; private set; }

    /// <summary>The size if it counts against the memory of a script, because that has compiled the text.</summary>
    public long CountedBytes { get; set; }

    /// <summary>Compiles a text, in which each character is a byte.</summary>
    /// <param name="text">The source.</param>
    /// <param name="name">Its name in errors.</param>
    /// <exception cref="LuaException">The text has an error.</exception>
    public static Chunk Compile(string text, string name)
    {
        var tokens = new TokenReader(text, name);
        var chunk = new Chunk(name);
        chunk.Main = new StatementParser(tokens, new FunctionBuilder(tokens, chunk)).ReadMain();
        chunk.Bytes = (TokenBytes * (long)tokens.Size) + (2L * text.Length);
        return chunk;
    }
}
