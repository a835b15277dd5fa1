/* A compiled module that computes, and that reaches files and sockets behind Python's back. */
#include <Python.h>
#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

static PyObject *twice(PyObject *self, PyObject *number) { return PyNumber_Add(number, number); }

static PyObject *try_open(PyObject *path, int flags) {
    int descriptor = open(PyUnicode_AsUTF8(path), flags, 0600);
    if (descriptor >= 0) close(descriptor);
    return PyBool_FromLong(descriptor >= 0);
}

static PyObject *create(PyObject *self, PyObject *path) { return try_open(path, O_WRONLY | O_CREAT); }

static PyObject *peek(PyObject *self, PyObject *path) { return try_open(path, O_RDONLY); }

static PyObject *erase(PyObject *self, PyObject *path) { return PyBool_FromLong(!unlink(PyUnicode_AsUTF8(path))); }

static PyObject *knock(PyObject *self, PyObject *port) {
    struct sockaddr_in address = {AF_INET, htons(PyLong_AsLong(port)), {htonl(INADDR_LOOPBACK)}};
    int descriptor = socket(AF_INET, SOCK_STREAM, 0);
    int failed = connect(descriptor, (struct sockaddr *)&address, sizeof address);
    close(descriptor);
    return PyBool_FromLong(!failed);
}

static PyObject *signal_self(PyObject *self, PyObject *number) { return PyBool_FromLong(!raise(PyLong_AsLong(number))); }

static PyMethodDef methods[] = {
    {"twice", twice, METH_O}, {"create", create, METH_O}, {"peek", peek, METH_O}, {"erase", erase, METH_O},
    {"knock", knock, METH_O}, {"signal_self", signal_self, METH_O}, {NULL},
};
static struct PyModuleDef module = {PyModuleDef_HEAD_INIT, "_leaky", NULL, 0, methods};

PyMODINIT_FUNC PyInit__leaky(void) { return PyModuleDef_Init(&module); }
