package io.reactivelock.spring.locked;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;

/**
 * Follows the bean and the parameters of an entry through the variables and the operand stack of one method, and
 * reports the operands of each call. A value is {@link #BEAN}, a parameter's position, or {@link #UNKNOWN}. As in the
 * JVM, a long or a double takes two slots. It reads the code once, from top to bottom, and keeps only what all branches
 * agree on.
 */
final class ValueTracker extends MethodVisitor implements Opcodes {
    static final int UNKNOWN = -1;
    static final int BEAN = -2;

    interface Listener {
        boolean holdsBean(String field, Type type);

        void onNew(String type);

        /** Also reports the target of a lambda or a method reference. The operands begin with the receiver, if any. */
        void onCall(String owner, String method, boolean isVirtual, List<Integer> operands);
    }

    private record Frame(Map<Integer, Integer> locals, List<Integer> stack) {
        Frame copy() {
            return new Frame(new HashMap<>(locals), new ArrayList<>(stack));
        }

        Frame retainCommon(Frame other) {
            locals.entrySet().retainAll(other.locals.entrySet());
            for (int i = 0; i < stack.size(); i++) {
                if (i >= other.stack.size() || !stack.get(i).equals(other.stack.get(i))) {
                    stack.set(i, UNKNOWN);
                }
            }
            return this;
        }
    }

    private final Listener listener;
    private final Map<Label, Frame> jumps = new HashMap<>();
    private final Map<Label, List<Label>> handlers = new HashMap<>();

    /** The variables that a suspending Kotlin function saves in its continuation, and restores when it resumes. */
    private final Map<String, Integer> saved = new HashMap<>();

    private Frame frame = new Frame(new HashMap<>(), new ArrayList<>());
    private boolean fallsThrough = true;

    ValueTracker(Listener listener, String descriptor, List<Integer> operands) {
        super(SpringAsmInfo.ASM_VERSION);
        this.listener = listener;
        Type[] parameters = Type.getArgumentTypes(descriptor);
        int receivers = operands.size() - parameters.length;
        int slot = 0;
        for (int i = 0; i < operands.size(); i++) {
            frame.locals().put(slot, operands.get(i));
            slot += i < receivers ? 1 : parameters[i - receivers].getSize();
        }
    }

    // Calls

    @Override
    public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
        List<Integer> operands = popArguments(descriptor);
        if (opcode != INVOKESTATIC) {
            operands.add(0, pop(1));
        }
        push(UNKNOWN, Type.getReturnType(descriptor).getSize());
        listener.onCall(owner, name + descriptor, opcode != INVOKESPECIAL, operands);
    }

    @Override
    public void visitInvokeDynamicInsn(String name, String descriptor, Handle factory, Object... arguments) {
        List<Integer> operands = popArguments(descriptor);
        push(UNKNOWN, Type.getReturnType(descriptor).getSize());
        if (factory.getOwner().equals("java/lang/invoke/LambdaMetafactory") && arguments[1] instanceof Handle target) {
            int count = Type.getArgumentTypes(target.getDesc()).length + (target.getTag() == H_INVOKESTATIC ? 0 : 1);
            operands.addAll(
                    target.getTag() == H_NEWINVOKESPECIAL ? 0 : operands.size(),
                    Collections.nCopies(count - operands.size(), UNKNOWN));
            listener.onCall(
                    target.getOwner(),
                    target.getName() + target.getDesc(),
                    target.getTag() != H_INVOKESPECIAL,
                    operands);
        }
    }

    private List<Integer> popArguments(String descriptor) {
        Type[] types = Type.getArgumentTypes(descriptor);
        List<Integer> values = new ArrayList<>();
        for (int i = types.length - 1; i >= 0; i--) {
            values.add(0, pop(types[i].getSize()));
        }
        return values;
    }

    // Values

    @Override
    public void visitVarInsn(int opcode, int slot) {
        int size = opcode == LLOAD || opcode == DLOAD || opcode == LSTORE || opcode == DSTORE ? 2 : 1;
        if (opcode <= ALOAD) {
            push(frame.locals().getOrDefault(slot, UNKNOWN), size);
        } else {
            frame.locals().put(slot, pop(size));
        }
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
        Type type = Type.getType(descriptor);
        int stored = pop(opcode == PUTFIELD || opcode == PUTSTATIC ? type.getSize() : 0);
        pop(opcode >= GETFIELD ? 1 : 0);
        if (opcode == GETFIELD || opcode == GETSTATIC) {
            push(listener.holdsBean(name, type) ? BEAN : saved.getOrDefault(name, UNKNOWN), type.getSize());
        } else if (name.matches("[LIJ]\\$\\d+")) {
            saved.put(name, stored);
        }
    }

    @Override
    public void visitTypeInsn(int opcode, String type) {
        if (opcode == NEW) {
            listener.onNew(type);
            replace(0, 1);
        } else if (opcode != CHECKCAST) {
            replace(1, 1);
        }
    }

    @Override
    public void visitIntInsn(int opcode, int operand) {
        replace(opcode == NEWARRAY ? 1 : 0, 1);
    }

    @Override
    public void visitLdcInsn(Object value) {
        replace(0, value instanceof Long || value instanceof Double ? 2 : 1);
    }

    @Override
    public void visitMultiANewArrayInsn(String descriptor, int dimensions) {
        replace(dimensions, 1);
    }

    @Override
    public void visitInsn(int opcode) {
        if (opcode >= DUP && opcode <= DUP2_X2) {
            duplicate((opcode - DUP) / 3 + 1, (opcode - DUP) % 3);
        } else if (opcode == SWAP) {
            duplicate(1, 1);
            pop(1);
        } else if ((opcode >= IRETURN && opcode <= RETURN) || opcode == ATHROW) {
            fallsThrough = false;
        } else if (opcode >= IADD && opcode <= LXOR) {
            int size = opcode % 2 + 1; // the odd opcodes are those for long and double
            boolean isUnary = opcode >= INEG && opcode <= DNEG;
            boolean isShift = opcode >= ISHL && opcode <= LUSHR;
            replace(size + (isUnary ? 0 : isShift ? 1 : size), size);
        } else {
            switch (opcode) {
                case NOP -> {}
                case ACONST_NULL,
                        ICONST_M1,
                        ICONST_0,
                        ICONST_1,
                        ICONST_2,
                        ICONST_3,
                        ICONST_4,
                        ICONST_5,
                        FCONST_0,
                        FCONST_1,
                        FCONST_2 -> replace(0, 1);
                case LCONST_0, LCONST_1, DCONST_0, DCONST_1 -> replace(0, 2);
                case POP, MONITORENTER, MONITOREXIT -> replace(1, 0);
                case POP2 -> replace(2, 0);
                case I2L, I2D, F2L, F2D -> replace(1, 2);
                case IALOAD, FALOAD, AALOAD, BALOAD, CALOAD, SALOAD, L2I, L2F, D2I, D2F, FCMPL, FCMPG -> replace(2, 1);
                case LALOAD, DALOAD, L2D, D2L -> replace(2, 2);
                case IASTORE, FASTORE, AASTORE, BASTORE, CASTORE, SASTORE -> replace(3, 0);
                case LASTORE, DASTORE -> replace(4, 0);
                case LCMP, DCMPL, DCMPG -> replace(4, 1);
                default -> replace(1, 1);
            }
        }
    }

    /** Copies the top slots, and inserts the copy below the given number of further slots. */
    private void duplicate(int slots, int skipped) {
        List<Integer> top = new ArrayList<>();
        for (int i = 0; i < slots + skipped; i++) {
            top.add(0, pop(1));
        }
        frame.stack().addAll(top.subList(skipped, top.size()));
        frame.stack().addAll(top);
    }

    private void replace(int popped, int pushed) {
        pop(popped);
        push(UNKNOWN, pushed);
    }

    private void push(int value, int slots) {
        frame.stack().addAll(Collections.nCopies(slots, value));
    }

    /**
     * Returns the lowest of the slots. The stack omits the unknown values at its bottom, such as a caught exception.
     */
    private int pop(int slots) {
        int value = UNKNOWN;
        for (int i = 0; i < slots; i++) {
            value = frame.stack().isEmpty() ? UNKNOWN : frame.stack().removeLast();
        }
        return value;
    }

    // Branches

    @Override
    public void visitJumpInsn(int opcode, Label target) {
        pop(opcode >= IF_ICMPEQ && opcode <= IF_ACMPNE ? 2 : opcode == GOTO ? 0 : 1);
        jumps.merge(target, frame.copy(), Frame::retainCommon);
        fallsThrough = opcode != GOTO;
    }

    @Override
    public void visitTableSwitchInsn(int min, int max, Label otherwise, Label... cases) {
        visitLookupSwitchInsn(otherwise, new int[0], cases);
    }

    @Override
    public void visitLookupSwitchInsn(Label otherwise, int[] keys, Label[] cases) {
        pop(1);
        Stream.concat(Stream.of(otherwise), Stream.of(cases)).forEach(target -> visitJumpInsn(GOTO, target));
    }

    @Override
    public void visitTryCatchBlock(Label start, Label end, Label handler, String type) {
        handlers.computeIfAbsent(start, label -> new ArrayList<>()).add(handler);
    }

    @Override
    public void visitLabel(Label label) {
        Frame jumped = jumps.remove(label);
        if (jumped != null) {
            frame = fallsThrough ? jumped.retainCommon(frame) : jumped;
        }
        fallsThrough |= jumped != null;
        for (Label handler : handlers.getOrDefault(label, List.of())) {
            jumps.merge(handler, new Frame(new HashMap<>(frame.locals()), new ArrayList<>()), Frame::retainCommon);
        }
    }
}
