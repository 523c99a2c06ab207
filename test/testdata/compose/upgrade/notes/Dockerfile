FROM shoal-test/busybox:1
CMD ["sleep", "9999"]
